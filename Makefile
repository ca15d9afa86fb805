.PHONY: help demo drills worlds test test-all install-test campaign kills controllers bench picture build static deb image

help: ## shows this list
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' Makefile

demo: ## breaks a real cluster on this machine and recovers it; leaves nothing behind
	@sh tests/demo.sh

drills: ## every drill five times in a row, timed; N=20 for more, MARKDOWN=FILE for the table
	@sh tests/drills.sh

worlds: ## the recoveries of Consul on hosts as real fleets have them; ONLY=NAME,..., JOBS=N labs at once
	@sh tests/worlds.sh

test: ## build, lint, unit tests, the language, one real recovery: a few minutes
	@sh tests/groups.sh quick

test-all: test ## then all other tests, on real hosts and with kills: most of an hour
	@sh tests/groups.sh rest

install-test: ## installs refloat in every way, each on a clean root file system; WAYS='deb static' for some
	@sh tests/install.sh $(WAYS)

campaign: ## kills a run at every single point; takes an hour, REFLOAT_POINTS=N for fewer
	@sh tests/packages.sh test
	cargo test --locked --test all -- --ignored --nocapture --test-threads 1 campaign_

kills: ## only the campaign's kills on real sshds, in pieces: REFLOAT_POINTS=N kills from REFLOAT_SEED=S on
	@sh tests/packages.sh test
	cargo test --release --locked --test all -- --ignored --nocapture campaign_kills_at_any_time

controllers: ## kills three servers on one PostgreSQL 200 times, and counts the effects; REFLOAT_SEED=S
	@sh tests/packages.sh test
	cargo test --locked --test all -- --ignored --nocapture controllers::two_hundred_kills

bench: ## beside an unguarded floor and its peers, on 100 real sshds; ROUNDS=N, ONLY=w2-50,...
	@sh tests/bench.sh

picture: ## records a recovery in a lab for the README: docs/run.svg
	@sh tests/picture.sh

build: ## the binary, target/release/refloat
	@sh tests/packages.sh build
	cargo build --release --locked

static: ## the binary without libraries, for any Linux
	@sh tests/packages.sh build
	@sh packaging/build.sh static

deb: ## the package for Debian and Ubuntu
	@sh tests/packages.sh build
	@sh packaging/build.sh deb

image: ## the container image, by podman; BASE=IMAGE for another base
	@sh tests/packages.sh build
	@BASE=$(BASE) sh packaging/build.sh image
