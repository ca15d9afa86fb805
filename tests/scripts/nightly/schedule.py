"""Decides which pieces a night runs, and in which order."""

from dataclasses import dataclass

from pieces import Piece
from results import Result

# What a piece without a result is expected to take.
UNKNOWN_SECONDS = 600
# Beside other labs, a piece may take this much longer than it did last time.
SLOWER = 1.5


@dataclass(frozen=True)
class Turn:
    """A piece in the queue. An optional one starts only if it can end within the night."""

    piece: Piece
    seconds: int
    is_optional: bool

    def may_start(self, seconds_left: float) -> bool:
        return not self.is_optional or self.seconds * SLOWER <= seconds_left


def turn_of(piece: Piece, results: dict[str, Result], *, is_optional: bool) -> Turn:
    last = results.get(piece.name)
    # A piece that failed may have ended early.
    return Turn(piece, last.seconds if last and last.passed else UNKNOWN_SECONDS, is_optional)


def all_of(pieces: list[Piece], results: dict[str, Result]) -> list[Turn]:
    """Those that need the whole machine come first, and then the longest, so that the queue does not end with one alone."""
    turns = [turn_of(piece, results, is_optional=False) for piece in pieces]
    return sorted(turns, key=lambda turn: (turn.piece.labs is not None, -turn.seconds))


def one_night(pieces: list[Piece], results: dict[str, Result], sources: dict[str, str]) -> list[Turn]:
    """What must run, and then the others, stalest first. `sources` has today's digests.

    A piece that failed must run, so no night is green until it is mended. So must the stalest, or a long one might never fit.
    """
    required, stale = [], []
    for piece in pieces:
        last = results.get(piece.name)
        if piece.every_night or (last and not last.passed):
            required.append(piece)
        elif not last or not piece.sources or last.sources != sources[piece.name]:
            stale.append(piece)
    stale.sort(key=lambda piece: results[piece.name].ended if piece.name in results else "")
    return all_of(required + stale[:1], results) + [turn_of(piece, results, is_optional=True) for piece in stale[1:]]


def named(pieces: list[Piece], name: str) -> list[Piece]:
    """A name also stands for the pieces that begin with it and a dash."""
    return [piece for piece in pieces if f"{piece.name}-".startswith(f"{name}-")]
