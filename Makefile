.PHONY: help demo drills outages outages-red kills pods containers quorums quorums-red simulate simulate-red worlds test nightly nightly-red lint install-test release-test reworded fuzz bench upgrade rebuilds picture screenshots book build static deb image

##@ Daily

help: ## shows this list
	@awk -F ':.*## ' '/^##@ / { print gap substr($$0, 5) ":"; gap = "\n" } /^[a-z-]+:.*## / { printf "  %-13s %s\n", $$1, $$2 }' Makefile

build: ## the binary, target/release/refloat
	@sh tests/scripts/packages.sh build
	cargo build --release --locked

demo: ## breaks a real cluster on this machine and recovers it; leaves nothing behind
	@sh tests/scripts/demo.sh

test: ## every test that needs no lab, browser or download, and the demo
	@sh tests/scripts/test.sh quick

lint: ## rustfmt, shellcheck, actionlint, ruff, mypy, eslint and clippy
	@sh tests/scripts/packages.sh lint
	@sh tests/scripts/lint.sh

nightly: ## the regression tests that .ci/run leaves out, for 2.5 hours; needs root; CONTINUE=1 after a stop, ONLY='worlds kills' or ONLY=--help
	@python3 -B tests/scripts/nightly $(ONLY)

book: ## the manual as a site with search, in target/book/site; needs mdBook or micromamba
	@sh tests/scripts/book.sh

picture: ## records a recovery in a lab for the README: docs/run.svg
	@sh tests/scripts/picture.sh

screenshots: ## plays an incident in a browser, and copies its pictures to docs: board.png, approval.png, run.png, clusters.png
	@sh tests/scripts/packages.sh gate
	REFLOAT_WRITE=1 REFLOAT_REQUIRE=all cargo test --locked --test all -- --ignored e2e::recovery::incident serve::browser::trouble

##@ Releases

static: ## the binary without libraries, for any Linux
	@sh tests/scripts/packages.sh build
	@sh packaging/build.sh static

deb: ## the package for Debian and Ubuntu
	@sh tests/scripts/packages.sh build
	@sh packaging/build.sh deb

image: static ## the container image, by podman; BASE=IMAGE for another base
	@BASE=$(BASE) sh packaging/build.sh image

install-test: ## installs the release build on clean root file systems; WAYS='deb static' for some ways
	@sh tests/scripts/install.sh $(WAYS)

release-test: ## before a release: every nightly test; then it installs the real packages, and builds from git and from the crate
	@python3 -B tests/scripts/nightly --all
	@PROFILE=dist sh tests/scripts/install.sh static bundle image deb path git package

upgrade: ## carries out a duty and a copied runbook of an earlier release: OLD=PROGRAM
	@sh tests/scripts/upgrade.sh

reworded: ## builds a copy with other sentences, which must still resume, cancel and notify
	@sh tests/scripts/reworded.sh

bench: ## beside an unguarded floor and its peers, on up to 1,000 real sshds; ROUNDS=N, ONLY=w2-50,..., WHO=refloat,pdsh,...
	@sh tests/scripts/bench.sh

rebuilds: ## times a build after a commit, and after an edit to a runbook or to src/systems
	@sh tests/scripts/rebuilds.sh

##@ Searches for faults

outages: ## 100 generated outages, counted by verdict; SYSTEM= (consul), DRILL=pods, N=, SEED=, JOBS=, FIXED=PATTERN, MARKDOWN=FILE
	@sh tests/scripts/outages.sh

outages-red: ## plants harms in the runbooks, one at a time; an outage must go red for each; ONLY='NAME ...'
	@sh tests/scripts/outages-red.sh

nightly-red: ## plants faults in a recovery, a resume and the server; a piece of each night must go red for each
	@bash tests/scripts/nightly-red.sh

drills: ## every drill five times, timed; N=1 for once, CONTINUE=1 after a stop, DRILLS=FOLDER, MARKDOWN=FILE for the table
	@sh tests/scripts/drills.sh

kills: ## kills refloat, ssh and sshd's sessions at random times; REFLOAT_POINTS=N (4000), REFLOAT_SEED=
	@REFLOAT_SEED=$${REFLOAT_SEED:-$$(date -u +%Y%m%d)0000} REFLOAT_POINTS=$${REFLOAT_POINTS:-4000} sh tests/scripts/test.sh kills-random

worlds: ## the recoveries of Consul on hosts as real fleets have them; ONLY=NAME,..., JOBS=N labs at once
	@sh tests/scripts/worlds.sh

pods: build ## outages of Consul in the pods of a real Kubernetes; needs root; ONLY='NAME ...'
	@sh tests/scripts/packages.sh kubernetes
	@bash tests/scripts/pods.sh $(ONLY)

containers: build ## outages of Vault in pods, Consul under podman and kubeadm's etcd; needs root; ONLY='NAME ...'
	@sh tests/scripts/packages.sh kubernetes
	@sh tests/scripts/containers.sh

simulate: ## generated runbooks on simulated hosts, judged by the rules of a run; N=10000, SEED= the first, STORY=FILE replays one
	@python3 -B tests/scripts/simulate.py

simulate-red: ## plants mistakes in a copy of the executor, one at a time; a generated runbook must find each; ONLY='NAME ...'
	@python3 -B tests/scripts/simulate.py red $(ONLY)

quorums: ## checks the advice on quorums against a model, on up to five servers; PIECES='4:2:1' for servers:faults:complications
	@sh tests/scripts/quorums.sh

quorums-red: ## plants mistakes in a copy of that reasoning, one at a time; the model must go red for each
	@sh tests/scripts/quorums.sh red

fuzz: ## fuzzes the parsers and the rendering of diagnostics for ten minutes, or TIME=SECONDS; needs cargo-fuzz
	@sh fuzz/run.sh $(TIME)
