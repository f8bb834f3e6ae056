name: Java and Maven
description: Installs Java 25 and Maven 3.10, and caches Maven's downloads.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    # Each job has a cache of its own. A shared one would keep only the downloads of the job that ends first.
    - uses: actions/cache@v6
      with:
        path: ~/.m2/repository
        key: maven-${{ github.job }}-${{ runner.os }}-${{ hashFiles('**/pom.xml') }}
    # The system's Maven may be older, and only fetches ours.
    - shell: bash
      working-directory: ${{ runner.temp }}
      run: |
        if ! command -v mvn; then
          apt-get update -qq
          apt-get install -qq -y --no-install-recommends maven
        fi
        mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
          -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
