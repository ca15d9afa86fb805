name: Set up
description: Prepares the Debian container of a job, and copies the checkout to /srv/refloat.

runs:
  using: composite
  steps:
    # refloat refuses a destructive runbook below a folder of another user, and the runner owns the workspace and the home.
    - name: Give root its own copy and home
      shell: bash
      run: |
        cp -r "$GITHUB_WORKSPACE" /srv/refloat
        echo HOME=/root >>"$GITHUB_ENV"
    # Debian 12 has Node.js 18; eslint and the browser tests need 20.
    - uses: actions/setup-node@v6
      with:
        node-version: 20
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: Install cargo-nextest
      shell: bash
      run: |
        micromamba create -qy -p /opt/nextest -c conda-forge cargo-nextest
        ln -s /opt/nextest/bin/cargo-nextest /usr/local/bin/
