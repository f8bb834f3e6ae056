package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the first crash in a trace: a kernel report, else a stall, else an unprovoked {@code dump_stack()}. Its
 * subject, usually a function, is the same in every run, and with its kind identifies the bug.
 */
final class Crashes {
    private static final int MAX_LINES = 60;

    /** A lockdep report has a stack for each lock in the cycle. */
    private static final int MAX_LOCKDEP_LINES = 160;

    /** A lock in a lockdep report: its address, its class in parentheses (group 1), and its usage bits. */
    private static final Pattern LOCK_CLASS = Pattern.compile("\\p{XDigit}{16} \\((\\S+)\\)\\{[-+.?]+}");

    /** The first line of a report, without its timestamp in group 1. */
    private static final Pattern HEADLINE = Pattern.compile(
            "^(?:\\[[^]]*] ?)*" // The timestamp, and any other prefix in brackets.
                    + "((?:WARNING:|BUG[: ]|kernel BUG"
                    + "|Unable to handle (?!swap)" // An oops, but not swapon's "Unable to handle swap header version".
                    + "|Internal error|Kernel panic|UBSAN:"
                    + "|pagealloc: " // Page poisoning has found a write to a free page.
                    + "|\\w+: (?:Bad|Unused) swap" // A function's complaint about a swap entry.
                    + "|\\S+:\\d+: bad p[mu4g]d" // A corrupt entry at an upper level of the page tables.
                    + "|page dumped because: VM_).*)$",
            Pattern.MULTILINE);

    /** Unlike lockdep's "WARNING:", a WARN has a function and offset. */
    private static final String WARN_HEADLINE = "WARNING:.*\\+0x.*|.*because: VM_WARN.*";

    private static final String BUG_OR_OOPS_HEADLINE = "(kernel BUG|page dumped|Unable to handle|Internal error).*";

    /** A frame such as {@code unuse_pte.isra.0+0x1c}. Group 1 is the function, without the suffix. */
    private static final Pattern FUNCTION = Pattern.compile("([A-Za-z_]\\w*)[.\\w]*\\+0x");

    private static final Pattern PC = Pattern.compile("pc : " + FUNCTION);

    private static final Pattern SYSCALL_ENTRY = Pattern.compile("__arm64_sys_(\\w+)");

    /** Group 1 is the line before the dump, which mostly gives the reason. Group 2 has called {@code dump_stack()}. */
    private static final Pattern STACK_DUMP = Pattern.compile(
            "^(.*\n)?"
                    + ".*CPU: \\d+ .*Comm: .*\n" // The header.
                    + "(?:.*\n){1,12}?" // The hardware name, and the frames of the unwinder.
                    + "(?:.* _*dump_stack(?:_lvl)?\\+0x.*\n)++" // The frames of dump_stack() itself.
                    + ".*? " + FUNCTION + ".*" // Its caller.
                    + "(?:\n.*\\+0x.*){0," + MAX_LINES + "}", // The rest of the stack.
            Pattern.MULTILINE);

    /**
     * The dumps that our programs provoke on a correct kernel. Each is listed by function and by message where
     * possible, in case a patch changes one of the two.
     */
    private static final Pattern PROVOKED = Pattern.compile(String.join(
            "|",
            // Injected failures, and allocations that fail because of an injected failure or of raised watermarks.
            "should_fail|fail_dump|, probability \\d",
            "warn_alloc|, mode:0x",
            "kmem_cache_create.* failed with error",
            "percpu: allocation failed",
            "dump_header|invoked oom-killer",
            // get_user_pages() is asked for a page below a stack, or the kernel cannot wait for a userfault.
            "GUP no longer grows",
            "ALLOW_RETRY missing"));

    /** The lines of a report that do not help to find the bug. */
    private static final Pattern MACHINE_STATE =
            Pattern.compile("(x\\d+ ?|sp |pstate|Hardware name|Modules linked in):.*");

    private Crashes() {}

    static @Nullable Failure find(Trace trace, int call, Function<long[], String> symbolize) {
        return find(trace, trace.console(), call, symbolize);
    }

    /** Searches {@code console} instead of the trace's own, so that a caller can include earlier output. */
    static @Nullable Failure find(Trace trace, String console, int call, Function<long[], String> symbolize) {
        Matcher headline = HEADLINE.matcher(console);
        if (headline.find()) {
            return parseReport(String.valueOf(headline.group(1)), console.substring(headline.start()), call);
        }
        return trace.end() == Trace.End.STALLED ? stall(trace, call, symbolize) : stackDump(console, call);
    }

    /** {@code report} is the console from its headline on. */
    private static Failure parseReport(String rawHeadline, String report, int call) {
        String headline = rawHeadline.replaceFirst(" CPU: \\d+ PID: \\d+", "");
        if (headline.matches(WARN_HEADLINE)) {
            // The first function that a WARN prints is the function that warns.
            String function = firstFunction(FUNCTION, report);
            return crash(Failure.Kind.WARNING, function, call, headline, excerpt(report, MAX_LINES));
        }
        if (headline.matches(BUG_OR_OOPS_HEADLINE)) {
            Failure.Kind kind = headline.contains("BUG") ? Failure.Kind.BUG : Failure.Kind.OOPS;
            return crash(kind, firstFunction(PC, report), call, headline, excerpt(report, MAX_LINES));
        }
        // Lockdep's headline is the same for many bugs, so the locks are added.
        String subject = Headlines.subject(headline);
        String locks = lockClasses(report);
        boolean isFromLockdep = headline.startsWith("WARNING:") && !locks.isEmpty();
        if (isFromLockdep) {
            String detail = excerpt(report, MAX_LOCKDEP_LINES);
            return crash(Failure.Kind.REPORT, subject + " at " + locks, call, headline, detail);
        }
        return crash(Failure.Kind.REPORT, subject, call, headline, excerpt(report, MAX_LINES));
    }

    private static String excerpt(String report, int maxLines) {
        return report.lines()
                .takeWhile(line -> !line.contains("[ end trace"))
                .filter(line -> !MACHINE_STATE.matcher(line).matches())
                .limit(maxLines)
                .collect(Collectors.joining("\n"));
    }

    private static Failure crash(Failure.Kind kind, String subject, int call, String message, String detail) {
        return new Failure(kind, subject, call, message, detail, /* mismatch= */ null, /* amount= */ 0);
    }

    /** Sorted, since lockdep may see the two lock orders in either sequence. Empty for any other report. */
    private static String lockClasses(String report) {
        return LOCK_CLASS
                .matcher(report)
                .results()
                .limit(2)
                // Drop the "#2" with which lockdep numbers classes of the same name.
                .map(match -> String.valueOf(match.group(1)).replaceFirst("#\\d+", ""))
                .distinct()
                .sorted()
                .collect(Collectors.joining(" and "));
    }

    private static Failure stall(Trace trace, int call, Function<long[], String> symbolize) {
        boolean spins = trace.stalledStack().length > 0;
        if (spins) {
            String stack = symbolize.apply(trace.stalledStack());
            String message = "no return after " + Protocol.STALL_INSTRUCTIONS / 1_000_000 + " million instructions";
            // The subject is the system call, since the innermost function depends on when the stack was sampled.
            return crash(Failure.Kind.STALL, firstFunction(SYSCALL_ENTRY, stack), call, message, stack);
        }
        // The guest has sent /proc/PID/stack of the sleeping task, which has "[<0>]" before each frame.
        String stack = trace.allText().replace("[<0>]", "");
        return crash(Failure.Kind.STALL, firstFunction(FUNCTION, stack), call, "a call sleeps forever", stack);
    }

    private static @Nullable Failure stackDump(String console, int call) {
        Matcher dump = STACK_DUMP.matcher(console);
        while (dump.find()) {
            String reasonAndCaller = dump.group(1) + dump.group(2);
            if (!PROVOKED.matcher(reasonAndCaller).find()) {
                String subject = String.valueOf(dump.group(2));
                return crash(Failure.Kind.STACK_DUMP, subject, call, "dump_stack() ran", dump.group());
            }
        }
        return null;
    }

    private static String firstFunction(Pattern function, String text) {
        Matcher matcher = function.matcher(text);
        return matcher.find() ? String.valueOf(matcher.group(1)) : "";
    }
}
