package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import java.util.Collection;
import java.util.List;

/** Why a changed line is not in the kernel, or cannot run there. Its text lists the {@code names}. */
public record Reason(Kind kind, List<String> names) {
    public static final Reason NONE = new Reason(Kind.NONE, List.of());

    public enum Kind {
        NONE(Status.NEVER_RAN, ""),
        NO_BASE(Status.NOT_BUILT, "no working base to run it on"),
        FILE(Status.NOT_BUILT, "file"),
        IFDEF(Status.NOT_BUILT, "#ifdef"),
        /** An {@code #if} around the line tests these options, which are off. */
        OPTION(Status.NOT_BUILT, "needs "),
        OPTIMISED(Status.NOT_BUILT, "optimised away or merged"),
        AMBIGUOUS(Status.NOT_BUILT, "cannot evaluate its #if"),
        ELSE(Status.NOT_BUILT, "inactive #else"),
        ARCHITECTURE(Status.EXEMPT, "other architecture"),
        NO_CALLER(Status.EXEMPT, "nothing in this kernel calls "),
        UNUSED_INTERFACE(Status.EXEMPT, "the guest never uses ");

        private final Status status;
        private final String text;

        Kind(Status status, String text) {
            this.status = status;
            this.text = text;
        }
    }

    static Reason of(Kind kind, Collection<String> names) {
        return new Reason(kind, names.stream().distinct().sorted().toList());
    }

    Status status() {
        return kind.status;
    }

    public String text() {
        return kind.text + String.join(", ", names);
    }
}
