package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.spec.monitor.HardwareRules;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One way in which a kernel has misbehaved while it ran a test program: a wrong value, a broken rule, a leak or a
 * crash.
 *
 * <p>For example, a warning in the third call has the kind {@code WARNING}, the subject {@code unuse_pte} and the call
 * number 3. Kind and subject make up the {@linkplain #title title}, {@code WARNING in unuse_pte}, and identify the
 * failure across runs. The call and the message describe one occurrence. The components from {@code detail} on are
 * optional: a leak has an amount, a wrong value has a mismatch, and so on.
 *
 * @param subject what has failed, such as a function or a slab cache; see each {@link Kind}. Empty for a wrong value
 * @param call the number of the test program's call at which the failure showed, or {@link #NO_CALL}
 * @param message one line that says what was found and what was expected
 * @param detail the kernel's report with its stack, or empty
 * @param mismatch the wrong value that a process has observed, and what was expected; null for other failures
 * @param amount for a leak, how much each run leaks, as a positive number; 0 for other failures
 * @param raceStacks if the program has racing calls, the kernel stacks at the points where the threads switch;
 *     empty unless these stacks were recorded
 * @param rule the name of the broken invariant or hardware rule, such as {@code NoStaleTranslation}; else empty
 * @param counterFile if the kernel crashed while the leak check read a file such as {@code /proc/slabinfo}, its path;
 *     else null. See {@link CounterFileRemark}
 * @param breachEvents if the detail reports a broken rule for page tables and TLBs, the events in it; else empty
 * @param leakCounter for a leak, the counter that has drifted. Null for other failures, and for a saved leak whose
 *     subject names no known counter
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
    /** The {@link #call} of a failure that belongs to no call. Calls are numbered from 1. */
    public static final int NO_CALL = 0;

    /** The heading of the {@link #raceStacks} in reports and counterexample files. */
    public static final String RACE_SECTION = "Where the threads switch:";

    /** The words in a subject between the {@link #rule} and the function that broke it. */
    static final String IN_FUNCTION = " in ";

    /** The check that has noticed a failure. */
    public enum Source {
        /** The check of what a process has observed: results, data, tags and signals. */
        OBSERVATION,
        /** The comparison with the <i>base</i>, which is the kernel without the patch. */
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

        /** Whether this check's failures name a kernel function, and have its stack. */
        public boolean hasKernelStack() {
            return this == MONITOR || this == CRASH;
        }
    }

    /** The kind of failure, with the check that finds it and the words with which its title begins. */
    public enum Kind {
        // The wrong values: a process has observed something that the specification does not allow. The names of these
        // kinds must equal the names in Violation.Kind.
        LOST_DATA(Source.OBSERVATION, "lost data"),
        LOST_TAGS(Source.OBSERVATION, "lost tags"),
        WRONG_DATA(Source.OBSERVATION, "wrong data"),
        WRONG_TAGS(Source.OBSERVATION, "wrong tags"),
        WRONG_FAULT(Source.OBSERVATION, "wrong fault"),
        WRONG_RESULT(Source.OBSERVATION, "wrong result"),
        /** The amount of locked memory in {@code /proc/self/status} is wrong. */
        WRONG_VMLCK(Source.OBSERVATION, "wrong VmLck"),

        PROCESS_DIED(Source.OBSERVATION, "process died"),

        // The paging failures: a page survives a full reclaim, or is not mlocked in a locked VMA. See PagingRules.
        STAYS_MAPPED(Source.OBSERVATION, "mapped page not reclaimed"),
        STAYS_CACHED(Source.OBSERVATION, "unmapped page not reclaimed"),
        NOT_MLOCKED(Source.OBSERVATION, "page not mlocked"),

        /**
         * The patched kernel behaves differently from the base, in a way that the specification allows. The subject
         * names the difference. This is a failure only if the user has stated that the patch changes no behaviour.
         */
        CHANGE(Source.BASE, "changed"),
        /** The patched kernel does worse than the base, for example by refusing a call; see {@link Regression}. */
        REGRESSION(Source.BASE, ""),
        WRONG_PTE(Source.PAGE_TABLES, "wrong PTE"),
        /** A leak counter keeps rising or falling. The subject is its name. */
        LEAK(Source.LEAK, "leaked"),
        /**
         * A call that tests a {@link Promise}, a rule of the kernel's ABI for MTE or tagged addresses, has a wrong
         * result. The subject is the name of the promise.
         */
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

        /** The words with which a title of this kind begins; empty if the title is the subject alone. */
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

    /**
     * The parts that decide whether two failures are the same. They name no task, CPU or address, since these vary
     * between runs. Identities are compared to shrink a failing program, to group failures, and to compare two kernels.
     */
    public record Identity(Kind kind, String subject) {}

    // Creating a failure.

    /** A failure without the stacks of its races, a broken rule, a counter file, breach events or a leak counter. */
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

    /** A failure that has no subject. */
    public static Failure of(Kind kind, int call, String message) {
        return new Failure(
                kind, /* subject= */ "", call, message, /* detail= */ "", /* mismatch= */ null, /* amount= */ 0);
    }

    /** A wrong value that a process has observed. */
    static Failure ofWrongValue(Kind kind, String subject, int call, String message, Violation.Mismatch mismatch) {
        return new Failure(kind, subject, call, message, /* detail= */ "", mismatch, /* amount= */ 0);
    }

    /** A leak that moves a counter by {@code amount} in each run. {@code pageSize} is in bytes. */
    static Failure ofLeak(LeakCounter counter, long amount, int pageSize) {
        String message = counter.describe(amount, pageSize);
        return new Failure(Kind.LEAK, counter.name(), NO_CALL, message, /* detail= */ "", /* mismatch= */ null, amount)
                .withLeakCounter(counter);
    }

    /** A state that breaks the invariant with this name. */
    static Failure ofInvariant(String name, int call, String message) {
        return ofRule(Kind.INVARIANT, /* subject= */ name, call, message, /* detail= */ "", /* rule= */ name);
    }

    /** A kernel function has written to a page table in a way that breaks a rule for page tables and TLBs. */
    static Failure ofBreach(String rule, String function, int call, String message, String detail) {
        String subject = rule + IN_FUNCTION + function;
        return ofRule(Kind.BREACH, subject, call, message, detail, rule);
    }

    /** A failure that may name a broken rule or invariant. If it names none, {@code rule} is empty. */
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
     * Reads a failure from a counterexample file, which stores its {@link #source()} and its {@link #title()}. For
     * example, {@code CRASH} and "WARNING in unuse_pte". The result has only a kind, a subject and a rule.
     *
     * @throws IllegalArgumentException if no kind of this source has such a title
     */
    public static Failure parseTitle(Source source, String title) {
        return FailureTitles.parse(source, title);
    }

    // Classifying and comparing failures.

    public Source source() {
        return kind.source;
    }

    public Identity identity() {
        return new Identity(kind, subject);
    }

    /** Whether two failures have the same kind and subject. */
    public boolean sameAs(Failure other) {
        return identity().equals(other.identity());
    }

    /** Whether this is a leak of objects from a slab cache. */
    public boolean isSlabLeak() {
        return leakCounter != null && leakCounter.isSlab();
    }

    /**
     * Whether this could be a security bug in a released kernel, so that its program must be kept private.
     *
     * <p>It is harmless if a program only loses its own data or tags, or gets a wrong result from a call. Wrong data or
     * tags are not harmless, since they may come from another process. A difference from the base is harmless, because
     * only the unreleased patch has it.
     */
    public boolean mayBeSecurityBug() {
        if (includesCrashOrBreach()) {
            return true;
        }
        return switch (kind) {
            case LOST_DATA, LOST_TAGS, WRONG_RESULT, BROKEN_PROMISE, CHANGE, REGRESSION -> false;
            // A page that is merely not reclaimed or not mlocked is harmless as well. All other kinds may be harmful.
            default -> !PagingRules.isPagingFailure(this);
        };
    }

    /**
     * Whether this counts as a failure only if the base kernel does not fail in the same way. Confirming the failure
     * then takes a run on both kernels. A page that is not reclaimed or not mlocked is such a failure, since that
     * sometimes happens on released kernels too.
     */
    public boolean countsOnlyIfAbsentFromBase() {
        return kind == Kind.REGRESSION || (PagingRules.isPagingFailure(this) && !includesCrashOrBreach());
    }

    /**
     * Whether the kernel has crashed, or has broken a rule for page tables and TLBs. Any complaint on the console and
     * any stall counts as a crash.
     */
    public boolean includesCrashOrBreach() {
        // A failure of another source, such as a wrong value, has a detail only if a crash or breach came after it.
        return kind.source.hasKernelStack() || !detail.isEmpty();
    }

    // The texts for reports, from the shortest to the longest.

    /** The name of the failure, such as {@code lost tags} or {@code WARNING in unuse_pte}. */
    public String title() {
        return FailureTitles.format(kind, subject);
    }

    /** The title, the call and the message on one line. */
    public String text() {
        String atCall = call > NO_CALL ? " at call " + call : "";
        // The title and the message of a REPORT come from the same console line. If one of them starts with the other,
        // only the longer is shown.
        if (kind == Kind.REPORT && message.startsWith(subject)) {
            return atCall.isEmpty() ? message : message + "," + atCall;
        }
        if (kind == Kind.REPORT && subject.startsWith(message)) {
            return title() + atCall;
        }
        return title() + atCall + ": " + message;
    }

    /**
     * Returns paragraphs on the broken hardware rule: what harm it prevents, and where it is documented. Empty for any
     * other failure.
     */
    public List<String> rationale() {
        return HardwareRules.explain(rule);
    }

    /** The kernel's report, and then the stacks of the races. */
    public String detailWithRaceStacks() {
        if (raceStacks.isEmpty()) {
            return detail;
        }
        String report = detail.isEmpty() ? "" : detail.stripTrailing() + "\n";
        return report + RACE_SECTION + "\n" + String.join("\n", raceStacks);
    }

    /** Returns the {@link #rationale} followed by the {@link #detailWithRaceStacks}. */
    public String rationaleAndDetail() {
        StringBuilder text = new StringBuilder();
        for (String paragraph : rationale()) {
            Wrap.words("", paragraph).forEach(line -> text.append(line).append('\n'));
        }
        return text + detailWithRaceStacks();
    }

    // Changed copies.

    /**
     * Returns a copy for a crash that came while the leak check repeated the program. The copy has no call number,
     * mismatch or race stacks, since no call of the first run is to blame.
     */
    Failure asCrashDuringLeakCheck() {
        return new Failure(
                kind,
                subject,
                NO_CALL,
                message,
                detail,
                /* mismatch= */ null,
                amount,
                /* raceStacks= */ List.of(),
                rule,
                counterFile,
                breachEvents,
                leakCounter);
    }

    /** Returns a copy that says that the crash came while a leak counter's file was read. */
    Failure whileReading(String path) {
        String text = CounterFileRemark.appendTo(message, path);
        return new Failure(
                kind,
                subject,
                call,
                text,
                detail,
                mismatch,
                amount,
                /* raceStacks= */ List.of(),
                rule,
                CounterFileRemark.safePathOrNull(path),
                breachEvents,
                leakCounter);
    }

    /** Returns a copy with another call number. */
    public Failure withCall(int otherCall) {
        return new Failure(
                kind,
                subject,
                otherCall,
                message,
                detail,
                mismatch,
                amount,
                raceStacks,
                rule,
                counterFile,
                breachEvents,
                leakCounter);
    }

    /** Returns a copy whose detail is the report of a crash or breach that came after this failure. */
    Failure withLaterCrash(Failure crash) {
        return withDetail(crash.text() + "\n" + crash.detail).withBreachEvents(crash.breachEvents);
    }

    /** This failure with another report of the kernel. */
    public Failure withDetail(String text) {
        return new Failure(
                kind,
                subject,
                call,
                message,
                text,
                mismatch,
                amount,
                raceStacks,
                rule,
                counterFile,
                breachEvents,
                leakCounter);
    }

    /** This failure with other {@link #breachEvents}. */
    public Failure withBreachEvents(List<BreachReport.Event> events) {
        return new Failure(
                kind,
                subject,
                call,
                message,
                detail,
                mismatch,
                amount,
                raceStacks,
                rule,
                counterFile,
                events,
                leakCounter);
    }

    /**
     * Completes a failure that was read from a file or from JSON. These store a {@link #leakCounter} only by its name,
     * as the subject. Any failure but a leak is returned unchanged.
     *
     * @param pageSize the page size of the kernel that has failed, in bytes
     */
    public Failure withLeakCounterFromSubject(int pageSize) {
        if (kind != Kind.LEAK) {
            return this;
        }
        return withLeakCounter(LeakCounter.named(subject, pageSize).orElse(null));
    }

    private Failure withLeakCounter(@Nullable LeakCounter counter) {
        return new Failure(
                kind,
                subject,
                call,
                message,
                detail,
                mismatch,
                amount,
                raceStacks,
                rule,
                counterFile,
                breachEvents,
                counter);
    }

    /** This failure with other {@link #raceStacks}. */
    public Failure withRaceStacks(List<String> lines) {
        return new Failure(
                kind,
                subject,
                call,
                message,
                detail,
                mismatch,
                amount,
                List.copyOf(lines),
                rule,
                counterFile,
                breachEvents,
                leakCounter);
    }
}
