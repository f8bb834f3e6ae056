package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.oracle.Failure.Kind;
import dev.pagetwin.checker.linux.oracle.Failure.Source;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats and parses titles: the kind's fixed words and then any subject, as in {@code WARNING in unuse_pte}. */
final class FailureTitles {
    private FailureTitles() {}

    static String format(Kind kind, String subject) {
        return subject.isEmpty() ? kind.titleWords() : textBeforeSubject(kind) + subject;
    }

    static Failure parse(Source source, String title) {
        List<Kind> kinds =
                Stream.of(Kind.values()).filter(kind -> kind.source() == source).toList();
        // A kind with no fixed words fits any title, so the enum declares it last among the kinds of its source.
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

    private static String textBeforeSubject(Kind kind) {
        if (kind.titleWords().isEmpty()) {
            return "";
        }
        return kind.titleWords() + (kind.source() == Source.CRASH ? " in " : " ");
    }

    private static boolean canHaveSubject(Kind kind) {
        boolean isWrongValueOrPte = kind.source() == Source.OBSERVATION || kind.source() == Source.PAGE_TABLES;
        return kind == Kind.BROKEN_PROMISE || !isWrongValueOrPte;
    }

    private static String ruleIn(String subject, Kind kind) {
        boolean namesRule = kind == Kind.BREACH || kind == Kind.INVARIANT;
        return namesRule ? subject.split(Failure.IN_FUNCTION, 2)[0] : "";
    }
}
