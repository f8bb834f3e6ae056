package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.spec.monitor.HardwareRules;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One way in which a kernel has misbehaved. Kind and subject identify it across runs, as in {@code WARNING in
 * unuse_pte}. The components from {@code detail} on are null, empty or 0 where they do not apply.
 *
 * @param subject such as a function or a slab cache; empty for a wrong value
 * @param call counted from 1, or {@link #NO_CALL}
 * @param detail the kernel's report with its stack
 * @param amount how much each run leaks, as a positive number
 * @param raceStacks the kernel stacks where racing threads switch, if they were recorded
 * @param rule the broken invariant or hardware rule, such as {@code NoStaleTranslation}
 * @param counterFile the file that the leak check was reading when the kernel crashed
 * @param leakCounter also null for a saved leak whose subject names no known counter
 */
public record Failure(
        Kind kind,
        String subject,
        int call,
        String message,
        String detail,
        Violation.@Nullable Mismatch mismatch,
        long amount,
        List<String> raceStacks,
        String rule,
        @Nullable String counterFile,
        List<BreachReport.Event> breachEvents,
        @Nullable LeakCounter leakCounter) {
    public static final int NO_CALL = 0;

    public static final String RACE_SECTION = "Where the threads switch:";

    private static final String IN_FUNCTION = " in ";

    /** The check that has noticed a failure. */
    public enum Source {
        /** The check of what a process has observed: results, data, tags and signals. */
        OBSERVATION,
        BASE,
        /** The check of each PTE against its VMA. */
        PAGE_TABLES,
        /** The specification's invariants, on the state after a call. */
        INVARIANTS,
        /** The leak counters: numbers in /proc and /sys that keep moving if the kernel leaks. */
        LEAK,
        /** The specification's rules for changing page tables and flushing TLBs, such as break-before-make. */
        MONITOR,
        /** The console, or the watchdog for stalls. */
        CRASH;

        public boolean hasKernelStack() {
            return this == MONITOR || this == CRASH;
        }
    }

    public enum Kind {
        // The wrong values. These names must equal those in Violation.Kind.
        LOST_DATA(Source.OBSERVATION, "lost data"),
        LOST_TAGS(Source.OBSERVATION, "lost tags"),
        WRONG_DATA(Source.OBSERVATION, "wrong data"),
        WRONG_TAGS(Source.OBSERVATION, "wrong tags"),
        WRONG_FAULT(Source.OBSERVATION, "wrong fault"),
        WRONG_RESULT(Source.OBSERVATION, "wrong result"),
        WRONG_VMLCK(Source.OBSERVATION, "wrong VmLck"),

        PROCESS_DIED(Source.OBSERVATION, "process died"),

        // The paging failures: a page survives a full reclaim, or is not mlocked in a locked VMA.
        STAYS_MAPPED(Source.OBSERVATION, "mapped page not reclaimed"),
        STAYS_CACHED(Source.OBSERVATION, "unmapped page not reclaimed"),
        NOT_MLOCKED(Source.OBSERVATION, "page not mlocked"),

        /** A behaviour change, which the subject names. */
        CHANGE(Source.BASE, "changed"),
        REGRESSION(Source.BASE, ""),
        WRONG_PTE(Source.PAGE_TABLES, "wrong PTE"),
        /** The subject is the name of the counter. */
        LEAK(Source.LEAK, "leaked"),
        /** The subject is the name of the {@link Promise}. */
        BROKEN_PROMISE(Source.OBSERVATION, "broken promise"),
        /** A broken invariant of the specification, whose name is the subject. */
        INVARIANT(Source.INVARIANTS, ""),
        /** A broken rule for page tables and TLBs. The subject is "RULE in FUNCTION". */
        BREACH(Source.MONITOR, ""),

        // The crashes. The subject is the function that has crashed, or the system call for a stall that spins.
        WARNING(Source.CRASH, "WARNING"),
        BUG(Source.CRASH, "BUG"),
        OOPS(Source.CRASH, "oops"),
        STALL(Source.CRASH, "stall"),
        /** A call of {@code dump_stack()}, whose caller is the subject. */
        STACK_DUMP(Source.CRASH, "stack dump"),
        /** Any other complaint on the console, a panic included. The subject is the gist of its text. */
        REPORT(Source.CRASH, "");

        private final Source source;

        /** Empty if the title is the subject alone. */
        private final String titleWords;

        Kind(Source source, String titleWords) {
            this.source = source;
            this.titleWords = titleWords;
        }

        Source source() {
            return source;
        }

        String titleWords() {
            return titleWords;
        }
    }

    /** What makes two failures the same. It names no task, CPU or address, since these vary between runs. */
    public record Identity(Kind kind, String subject) {}

    // Creating a failure.

    public Failure(
            Kind kind,
            String subject,
            int call,
            String message,
            String detail,
            Violation.@Nullable Mismatch mismatch,
            long amount) {
        this(
                kind,
                subject,
                call,
                message,
                detail,
                mismatch,
                amount,
                /* raceStacks= */ List.of(),
                /* rule= */ "",
                /* counterFile= */ null,
                /* breachEvents= */ List.of(),
                /* leakCounter= */ null);
    }

    public static Failure of(Kind kind, int call, String message) {
        return new Failure(
                kind, /* subject= */ "", call, message, /* detail= */ "", /* mismatch= */ null, /* amount= */ 0);
    }

    static Failure ofWrongValue(Kind kind, String subject, int call, String message, Violation.Mismatch mismatch) {
        return new Failure(kind, subject, call, message, /* detail= */ "", mismatch, /* amount= */ 0);
    }

    /** {@code amount} is for each run. {@code pageSize} is in bytes. */
    static Failure ofLeak(LeakCounter counter, long amount, int pageSize) {
        String message = counter.describe(amount, pageSize);
        return new Failure(Kind.LEAK, counter.name(), NO_CALL, message, /* detail= */ "", /* mismatch= */ null, amount)
                .withLeakCounter(counter);
    }

    static Failure ofInvariant(String name, int call, String message) {
        return ofRule(Kind.INVARIANT, /* subject= */ name, call, message, /* detail= */ "", /* rule= */ name);
    }

    static Failure ofBreach(String rule, String function, int call, String message, String detail) {
        String subject = rule + IN_FUNCTION + function;
        return ofRule(Kind.BREACH, subject, call, message, detail, rule);
    }

    static Failure ofRule(Kind kind, String subject, int call, String message, String detail, String rule) {
        return new Failure(
                kind,
                subject,
                call,
                message,
                detail,
                /* mismatch= */ null,
                /* amount= */ 0,
                /* raceStacks= */ List.of(),
                rule,
                /* counterFile= */ null,
                /* breachEvents= */ List.of(),
                /* leakCounter= */ null);
    }

    /**
     * Reads a failure from a counterexample file. The result has only a kind, a subject and a rule.
     *
     * @throws IllegalArgumentException if no kind of this source has such a title
     */
    public static Failure parseTitle(Source source, String title) {
        List<Kind> kinds =
                Stream.of(Kind.values()).filter(kind -> kind.source() == source).toList();
        // A kind with no fixed words fits any title, so the enum declares it last among the kinds of its source.
        for (Kind kind : kinds) {
            if (title.equals(kind.titleWords())) {
                return of(kind, NO_CALL, /* message= */ "");
            }
            String prefix = textBeforeSubject(kind);
            if (title.startsWith(prefix) && canHaveSubject(kind)) {
                String subject = title.substring(prefix.length());
                String rule = ruleIn(subject, kind);
                return ofRule(kind, subject, NO_CALL, /* message= */ "", /* detail= */ "", rule);
            }
        }
        throw new IllegalArgumentException("found " + title + ", expected "
                + kinds.stream().map(Kind::titleWords).collect(Collectors.joining(", ")));
    }

    private static boolean canHaveSubject(Kind kind) {
        boolean isWrongValueOrPte = kind.source() == Source.OBSERVATION || kind.source() == Source.PAGE_TABLES;
        return kind == Kind.BROKEN_PROMISE || !isWrongValueOrPte;
    }

    private static String ruleIn(String subject, Kind kind) {
        boolean namesRule = kind == Kind.BREACH || kind == Kind.INVARIANT;
        return namesRule ? subject.split(IN_FUNCTION, 2)[0] : "";
    }

    // Classifying and comparing failures.

    public Source source() {
        return kind.source;
    }

    public Identity identity() {
        return new Identity(kind, subject);
    }

    public boolean sameAs(Failure other) {
        return identity().equals(other.identity());
    }

    public boolean isSlabLeak() {
        return leakCounter != null && leakCounter.isSlab();
    }

    /**
     * If so, the program must stay private. Lost data or tags are harmless, but wrong ones may come from another
     * process. A difference from the base is harmless, because only the unreleased patch has it.
     */
    public boolean mayBeSecurityBug() {
        if (includesCrashOrBreach()) {
            return true;
        }
        return switch (kind) {
            case LOST_DATA, LOST_TAGS, WRONG_RESULT, BROKEN_PROMISE, CHANGE, REGRESSION -> false;
            // A page that is merely not reclaimed or not mlocked is harmless as well.
            default -> !PagingRules.isPagingFailure(this);
        };
    }

    /** A paging failure sometimes happens on released kernels too, so confirming it takes a run on the base. */
    public boolean countsOnlyIfAbsentFromBase() {
        return kind == Kind.REGRESSION || (PagingRules.isPagingFailure(this) && !includesCrashOrBreach());
    }

    /** Any complaint on the console and any stall counts as a crash. */
    public boolean includesCrashOrBreach() {
        // A failure of another source, such as a wrong value, has a detail only if a crash or breach came after it.
        return kind.source.hasKernelStack() || !detail.isEmpty();
    }

    // The texts for reports, from the shortest to the longest.

    /** The kind's fixed words and then any subject, as in {@code WARNING in unuse_pte}. */
    public String title() {
        return subject.isEmpty() ? kind.titleWords() : textBeforeSubject(kind) + subject;
    }

    private static String textBeforeSubject(Kind kind) {
        if (kind.titleWords().isEmpty()) {
            return "";
        }
        return kind.titleWords() + (kind.source() == Source.CRASH ? " in " : " ");
    }

    public String text() {
        String atCall = call > NO_CALL ? " at call " + call : "";
        // A REPORT's title and message come from one console line, so one may start with the other.
        if (kind == Kind.REPORT && message.startsWith(subject)) {
            return atCall.isEmpty() ? message : message + "," + atCall;
        }
        if (kind == Kind.REPORT && subject.startsWith(message)) {
            return title() + atCall;
        }
        return title() + atCall + ": " + message;
    }

    /** What harm the broken hardware rule prevents, and where it is documented. Empty for other failures. */
    public List<String> rationale() {
        return HardwareRules.explain(rule);
    }

    public String detailWithRaceStacks() {
        if (raceStacks.isEmpty()) {
            return detail;
        }
        String report = detail.isEmpty() ? "" : detail.stripTrailing() + "\n";
        return report + RACE_SECTION + "\n" + String.join("\n", raceStacks);
    }

    public String rationaleAndDetail() {
        StringBuilder text = new StringBuilder();
        for (String paragraph : rationale()) {
            Wrap.words("", paragraph).forEach(line -> text.append(line).append('\n'));
        }
        return text + detailWithRaceStacks();
    }

    // Changed copies.

    /** The copy has no call, mismatch or race stacks, since no call of the first run is to blame. */
    Failure asCrashDuringLeakCheck() {
        return with(copy -> {
            copy.call = NO_CALL;
            copy.mismatch = null;
            copy.raceStacks = List.of();
        });
    }

    Failure whileReading(String path) {
        return with(copy -> {
            copy.message = CounterFileRemark.appendTo(message, path);
            copy.counterFile = CounterFileRemark.safePathOrNull(path);
            copy.raceStacks = List.of();
        });
    }

    public Failure withCall(int otherCall) {
        return with(copy -> copy.call = otherCall);
    }

    Failure withLaterCrash(Failure crash) {
        return withDetail(crash.text() + "\n" + crash.detail).withBreachEvents(crash.breachEvents);
    }

    public Failure withDetail(String text) {
        return with(copy -> copy.detail = text);
    }

    public Failure withBreachEvents(List<BreachReport.Event> events) {
        return with(copy -> copy.breachEvents = events);
    }

    /** Files and JSON store a {@link #leakCounter} only by its name, as the subject. {@code pageSize} is in bytes. */
    public Failure withLeakCounterFromSubject(int pageSize) {
        if (kind != Kind.LEAK) {
            return this;
        }
        return withLeakCounter(LeakCounter.named(subject, pageSize).orElse(null));
    }

    private Failure withLeakCounter(@Nullable LeakCounter counter) {
        return with(copy -> copy.leakCounter = counter);
    }

    public Failure withRaceStacks(List<String> lines) {
        return with(copy -> copy.raceStacks = List.copyOf(lines));
    }

    private Failure with(Consumer<Copy> change) {
        Copy copy = new Copy(this);
        change.accept(copy);
        return new Failure(
                kind,
                subject,
                copy.call,
                copy.message,
                copy.detail,
                copy.mismatch,
                amount,
                copy.raceStacks,
                rule,
                copy.counterFile,
                copy.breachEvents,
                copy.leakCounter);
    }

    /** The components that a copy may change. */
    private static final class Copy {
        int call;
        String message;
        String detail;
        Violation.@Nullable Mismatch mismatch;
        List<String> raceStacks;

        @Nullable
        String counterFile;

        List<BreachReport.Event> breachEvents;

        @Nullable
        LeakCounter leakCounter;

        Copy(Failure original) {
            call = original.call;
            message = original.message;
            detail = original.detail;
            mismatch = original.mismatch;
            raceStacks = original.raceStacks;
            counterFile = original.counterFile;
            breachEvents = original.breachEvents;
            leakCounter = original.leakCounter;
        }
    }
}
