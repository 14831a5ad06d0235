name: Tools
description: Installs the languages and programs that the checks need.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: "1.27"
        cache: false # each job has its own builds, and so its own cache
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-python@v6
      with:
        python-version: "3.15"
    - uses: mamba-org/setup-micromamba@v3
    - run: |
        sudo apt-get update -qq
        sudo apt-get install -y -qq --no-install-recommends \
          debian-archive-keyring kcat maven prometheus
        cd "$RUNNER_TEMP" # the distribution's Maven only fetches the one that the clients require
        mvn -q -B dependency:unpack -DoutputDirectory=. \
          -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin
        echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      shell: bash
