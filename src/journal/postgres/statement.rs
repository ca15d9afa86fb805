//! SQL with its values, which can be sent more than once.

use sqlx::postgres::{PgArguments, PgRow};
use sqlx::{Arguments as _, Encode, FromRow, PgConnection, Postgres, SqlSafeStr, SqlStr, Type};

use refloat_base::BoxFuture;

/// A row as a tuple.
pub trait RowTuple: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static {}

impl<T: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static> RowTuple for T {}

#[derive(Clone)]
pub struct SqlStatement {
    text: SqlStr,
    values: Result<PgArguments, String>,
}

pub fn sql(text: impl SqlSafeStr) -> SqlStatement {
    SqlStatement { text: text.into_sql_str(), values: Ok(PgArguments::default()) }
}

/// PostgreSQL's texts cannot hold NUL.
pub fn text(text: &str) -> String {
    text.replace('\0', "\u{fffd}")
}

/// PostgreSQL's integers are signed.
pub fn bigint(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

impl SqlStatement {
    /// Adds the value of the next parameter.
    pub fn bind<'t>(mut self, value: impl Encode<'t, Postgres> + Type<Postgres>) -> Self {
        if let Ok(values) = &mut self.values
            && let Err(error) = values.add(value)
        {
            self.values = Err(error.to_string());
        }
        self
    }

    /// Adds an array with a value of each row, for `unnest`.
    pub fn column<'t, R, V>(self, rows: &'t [R], value: impl Fn(&'t R) -> V) -> Self
    where
        Vec<V>: Encode<'t, Postgres> + Type<Postgres>,
    {
        self.bind(rows.iter().map(value).collect::<Vec<V>>())
    }

    pub fn fetch<T: RowTuple>(self, connection: &mut PgConnection) -> BoxFuture<'_, sqlx::Result<Vec<T>>> {
        Box::pin(async move {
            let values = self.values.map_err(sqlx::Error::InvalidArgument)?;
            let rows = sqlx::query_with::<Postgres, _>(self.text, values).fetch_all(connection).await?;
            rows.iter().map(|row| T::from_row(row)).collect()
        })
    }

    /// Whether it returns a row.
    pub async fn run(self, connection: &mut PgConnection) -> sqlx::Result<bool> {
        Ok(!self.fetch::<()>(connection).await?.is_empty())
    }
}
