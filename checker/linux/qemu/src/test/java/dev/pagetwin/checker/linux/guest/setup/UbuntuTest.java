package dev.pagetwin.checker.linux.guest.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.fixture.Needs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The real apt on small signed archives. The host's sources name only Ubuntu, whose Debian keys are old. */
@Needs({"apt-get", "gpg", "gpg-agent"})
@Tag("slow")
class UbuntuTest {
    private static final String PATH_PROPERTY = "pagetwin.env.PATH";

    /** {@code package ARCHIVE SUITE NAME FILE} reads the file from stdin. {@code sign ARCHIVE SUITE KEY} publishes. */
    private static final String FUNCTIONS = """
            export GNUPGHOME=$PWD/gpg
            trap 'gpgconf --kill gpg-agent' EXIT
            package() {
              mkdir -p "new/$3/usr/share/${4%/*}" $1/dists/$2/main/binary-all
              mkdir -p -m 755 new/$3/DEBIAN
              cat >new/$3/usr/share/$4
              printf 'Package: %s\\nVersion: 1\\nArchitecture: all\\n' $3 >new/$3/DEBIAN/control
              dpkg-deb -Znone -b new/$3 $1/$3.deb
              { cat new/$3/DEBIAN/control; echo "Filename: $3.deb"; echo "Size: $(wc -c <$1/$3.deb)"
                echo "SHA256: $(sha256sum <$1/$3.deb | cut -c-64)"; echo; } >>$1/dists/$2/main/binary-all/Packages
            }
            sign() (
              list=main/binary-all/Packages
              mkdir -p $1/dists/$2/main/binary-all; cd $1/dists/$2; touch $list
              printf 'Codename: %s\\nDate: %s\\nArchitectures: all\\nSHA256:\\n %s %s %s\\n' $2 "$(date -Ru)" \\
                $(sha256sum <$list | cut -c-64) $(wc -c <$list) $list | gpg -u $3 --clearsign >InRelease
            )
            """;

    private static final String HOST = """
            mkdir -m 700 gpg
            for key in ubuntu bullseye bookworm; do gpg --batch --passphrase '' --quick-gen-key $key ed25519; done
            keys='debian-archive-keyring keyrings/debian-archive-keyring.gpg'
            gpg --export bullseye | package ubuntu jammy-updates $keys
            echo "BaseURI: copy:$PWD/debian/" |
              package ubuntu jammy-updates python-apt-common python-apt/templates/Debian.info
            gpg --export bullseye bookworm | package debian bullseye $keys
            echo | package debian trixie tool tool/file
            sign ubuntu jammy-updates ubuntu
            sign debian bullseye bullseye
            sign debian trixie bookworm
            sign debian-security trixie-security bookworm

            mkdir -p bin host/etc/apt host/var/lib/apt/lists/partial host/var/cache/apt
            gpg --export ubuntu >ubuntu.gpg
            echo "deb [signed-by=$PWD/ubuntu.gpg] copy:$PWD/ubuntu jammy-updates main" >host/etc/apt/sources.list
            printf 'Dir "%s/host"; APT::Sandbox::User "";\\n' "$PWD" >apt.conf
            printf '#!/bin/sh\\nAPT_CONFIG=%s/apt.conf exec apt-get "$@"\\n' "$PWD" >bin/apt-get
            chmod +x bin/apt-get
            bin/apt-get update
            """;

    @TempDir
    Path temp;

    @BeforeEach
    void makeHost() {
        shell(HOST);
        System.setProperty(PATH_PROPERTY, temp.resolve("bin") + ":" + System.getenv("PATH"));
    }

    @AfterEach
    void restorePath() {
        System.clearProperty(PATH_PROPERTY);
    }

    private void shell(String script) {
        Subprocess.Result result = new Subprocess("sh", "-ec", FUNCTIONS + script)
                .inDirectory(temp)
                .run(temp, Duration.ofMinutes(1));
        assertThat(result.code()).as(result.err()).isZero();
    }

    private Mirror mirror() {
        return new Mirror(null, Path.of(temp + "/host" + Mirror.KEYRING), /* expired= */ false);
    }

    private List<Apt.PackageVersion> findTool(String run) {
        return new Apt(temp.resolve(run).resolve("trixie"), Suite.TRIXIE, "arm64", mirror(), _ -> {})
                .withDependencies(List.of("tool"));
    }

    @Test
    void findsDebiansMirrorAndKeys() {
        assertThat(findTool("apt")).containsExactly(new Apt.PackageVersion("tool", "1"));
    }

    /** The end of each download deletes apt's files. These two end early, since the archive has no libc. */
    @Test
    void eachDownloadFetchesItsOwnPackageLists() {
        List<String> progress = new ArrayList<>();
        Setup setup = new Setup(KernelCache.at(temp.resolve("cache")), mirror(), _ -> {}, progress::add, Stop.NEVER);
        assertThatThrownBy(setup::libc).isInstanceOf(SetupException.class);
        assertThatThrownBy(setup::libc).isInstanceOf(SetupException.class);
        assertThat(progress).filteredOn("fetching what trixie has"::equals).hasSize(2);
    }

    @Test
    void everyLinkOfTheChainIsVerified() {
        shell("sign debian trixie ubuntu");
        assertThatThrownBy(() -> findTool("first")).hasMessageMatching("trixie at .* sign.*");
        shell("sign debian bullseye ubuntu");
        assertThatThrownBy(() -> findTool("second")).hasMessageMatching("bullseye at .* sign.*");
        shell("sed -i s/bullseye/tampered/ ubuntu/debian-archive-keyring.deb");
        assertThatThrownBy(() -> findTool("third"))
                .hasMessageContainingAll("Hash Sum mismatch", "apt-get install debian-archive-keyring");
    }

    @Test
    void withoutPackageListsTheUserIsToldWhatToInstall() {
        shell("rm -r host/var/lib/apt/lists/*Packages* host/var/cache/apt");
        assertThatThrownBy(() -> findTool("first"))
                .hasMessageContainingAll("--mirror URL", "apt-get update && apt-get install python-apt-common");
        shell("for file in ubuntu/*.deb; do dpkg-deb -x $file host; done");
        assertThat(findTool("second")).hasSize(1);
    }
}
