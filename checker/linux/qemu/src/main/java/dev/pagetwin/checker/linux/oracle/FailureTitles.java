package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.oracle.Failure.Kind;
import dev.pagetwin.checker.linux.oracle.Failure.Source;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the title of a {@link Failure} from its kind and subject, and parses such a title from a counterexample file.
 * For example, the kind {@code WARNING} and the subject {@code unuse_pte} give {@code WARNING in unuse_pte}.
 */
final class FailureTitles {
    private FailureTitles() {}

    static String format(Kind kind, String subject) {
        return subject.isEmpty() ? kind.titleWords() : textBeforeSubject(kind) + subject;
    }

    /** Returns a failure that has only a kind, a subject and a rule. */
    static Failure parse(Source source, String title) {
        List<Kind> kinds =
                Stream.of(Kind.values()).filter(kind -> kind.source() == source).toList();
        // Take the first kind that fits. A kind without title words fits any title, so it is declared after the other
        // kinds of its source.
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

    /** The title of a wrong value or a wrong PTE never has a subject. */
    private static boolean canHaveSubject(Kind kind) {
        boolean isWrongValueOrPte = kind.source() == Source.OBSERVATION || kind.source() == Source.PAGE_TABLES;
        return kind == Kind.BROKEN_PROMISE || !isWrongValueOrPte;
    }

    /** The subject of a breach is "RULE in FUNCTION", and the subject of an invariant is the rule alone. */
    private static String ruleIn(String subject, Kind kind) {
        boolean namesRule = kind == Kind.BREACH || kind == Kind.INVARIANT;
        return namesRule ? subject.split(Failure.IN_FUNCTION, 2)[0] : "";
    }
}
