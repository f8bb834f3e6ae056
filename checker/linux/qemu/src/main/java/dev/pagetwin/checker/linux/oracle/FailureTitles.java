package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.oracle.Failure.Kind;
import dev.pagetwin.checker.linux.oracle.Failure.Source;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the title of a {@link Failure} from its kind and subject, and parses such a title from a counterexample file.
 * A title is the kind's fixed words, followed by the subject if there is one. For example, the kind {@code WARNING} and
 * the subject {@code unuse_pte} give {@code WARNING in unuse_pte}.
 */
final class FailureTitles {
    private FailureTitles() {}

    static String format(Kind kind, String subject) {
        return subject.isEmpty() ? kind.titleWords() : textBeforeSubject(kind) + subject;
    }

    /**
     * Parses a title into a failure that has only a kind, a subject and a rule.
     *
     * @param source the check that has found the failure. Only the kinds of this check are tried
     */
    static Failure parse(Source source, String title) {
        List<Kind> kinds =
                Stream.of(Kind.values()).filter(kind -> kind.source() == source).toList();
        // Take the first kind that fits. A kind with no fixed words fits any title. That is safe, because the enum
        // declares such a kind after the other kinds of the same source.
        for (Kind kind : kinds) {
            if (title.equals(kind.titleWords())) {
                return Failure.of(kind, Failure.NO_CALL, /* message= */ "");
            }
            String prefix = textBeforeSubject(kind);
            if (title.startsWith(prefix) && canHaveSubject(kind)) {
                String subject = title.substring(prefix.length());
                String rule = ruleIn(subject, kind);
                return Failure.ofRule(kind, subject, Failure.NO_CALL, /* message= */ "", /* detail= */ "", rule);
            }
        }
        throw new IllegalArgumentException("found " + title + ", expected "
                + kinds.stream().map(Kind::titleWords).collect(Collectors.joining(", ")));
    }

    /** The start of a title that has a subject, such as "WARNING in " or "leaked ". */
    private static String textBeforeSubject(Kind kind) {
        if (kind.titleWords().isEmpty()) {
            return "";
        }
        return kind.titleWords() + (kind.source() == Source.CRASH ? " in " : " ");
    }

    /**
     * Whether a title of this kind may have a subject. A wrong value or a wrong PTE has none. The exception is a call
     * that breaks a promise of the kernel's documentation: its subject names the promise.
     */
    private static boolean canHaveSubject(Kind kind) {
        boolean isWrongValueOrPte = kind.source() == Source.OBSERVATION || kind.source() == Source.PAGE_TABLES;
        return kind == Kind.BROKEN_PROMISE || !isWrongValueOrPte;
    }

    /**
     * Returns the name of the broken rule in a subject, or "" if this kind names no rule. For a {@code BREACH} of a TLB
     * rule, the subject is "RULE in FUNCTION". For an {@code INVARIANT}, the subject is just "RULE".
     */
    private static String ruleIn(String subject, Kind kind) {
        boolean namesRule = kind == Kind.BREACH || kind == Kind.INVARIANT;
        return namesRule ? subject.split(Failure.IN_FUNCTION, 2)[0] : "";
    }
}
