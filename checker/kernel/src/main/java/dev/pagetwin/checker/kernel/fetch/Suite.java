package dev.pagetwin.checker.kernel.fetch;

import java.nio.file.Path;
import java.util.List;

/** A Debian suite and its security suite, as named in sources.list. */
enum Suite {
    /** Only for its keys. */
    BULLSEYE("bullseye", ""),
    BOOKWORM("bookworm", "bookworm-security"),
    BOOKWORM_BACKPORTS("bookworm-backports", ""),
    TRIXIE("trixie", "trixie-security"),
    TRIXIE_BACKPORTS("trixie-backports", ""),
    SID("sid", "");

    private final String word;
    private final String security;

    Suite(String word, String security) {
        this.word = word;
        this.security = security;
    }

    String word() {
        return word;
    }

    /** Lines of sources.list for one architecture. */
    List<String> lines(Mirror.Sites sites, Path keyring, String architecture) {
        String head = "deb [arch=" + architecture + " signed-by=" + keyring + "] ";
        String own = head + sites.main() + " " + word + " main";
        return security.isEmpty() ? List.of(own) : List.of(own, head + sites.security() + " " + security + " main");
    }
}
