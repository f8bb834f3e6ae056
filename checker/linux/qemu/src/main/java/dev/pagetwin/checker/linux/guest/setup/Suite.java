package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.result.Output;
import java.nio.file.Path;
import java.util.List;

/** A Debian suite, as named in sources.list. Bookworm and trixie include their security suites. */
enum Suite {
    /** This suite is used only for its signing keys. */
    BULLSEYE,
    BOOKWORM,
    BOOKWORM_BACKPORTS,
    TRIXIE,
    TRIXIE_BACKPORTS,
    SID;

    String word() {
        return Output.lowerCaseName(this).replace('_', '-');
    }

    List<String> lines(Mirror.Sites sites, Path keyring, String architecture) {
        String head = "deb [arch=" + architecture + " signed-by=" + keyring + "] ";
        String own = head + sites.main() + " " + word() + " main";
        String security = head + sites.security() + " " + word() + "-security main";
        return this == BOOKWORM || this == TRIXIE ? List.of(own, security) : List.of(own);
    }
}
