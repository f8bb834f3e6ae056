package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds a WARN, BUG, oops, stall or stack dump in what a guest reported, and names it by its function. */
final class Crashes {
    private static final int MAX_LINES = 60;

    /** A report of lockdep has a stack for each lock in the cycle. */
    private static final int MAX_LOCKDEP_LINES = 160;

    /** A lock that a report of lockdep names, with its usage bits. Group 1 is its class. */
    private static final Pattern LOCK_CLASS = Pattern.compile("\\p{XDigit}{16} \\((\\S+)\\)\\{[-+.?]+}");

    /** The first line of a report. Group 1 is that line without its timestamp. */
    private static final Pattern REPORT = Pattern.compile(
            "^(?:\\[[^]]*] ?)*((?:WARNING:|BUG[: ]|kernel BUG|Unable to handle (?!swap)|Internal error|Kernel panic|UBSAN:|pagealloc: "
                    + "|\\w+: (?:Bad|Unused) swap|\\S+:\\d+: bad p[mu4g]d|page dumped because: VM_).*)$",
            Pattern.MULTILINE);

    private static final Pattern FUNCTION = Pattern.compile("([A-Za-z_]\\w*)[.\\w]*\\+0x");
    private static final Pattern PC = Pattern.compile("pc : " + FUNCTION);

    private static final Pattern ENTRY = Pattern.compile("__arm64_sys_(\\w+)");

    /** The line before the output of {@code dump_stack()}, and that output. Group 2 is the caller. */
    private static final Pattern DUMP = Pattern.compile(
            "^(.*\n)?.*CPU: \\d+ .*Comm: .*\n(?:.*\n){1,12}?(?:.* _*dump_stack(?:_lvl)?\\+0x.*\n)++.*? " + FUNCTION
                    + ".*(?:\n.*\\+0x.*){0," + MAX_LINES + "}",
            Pattern.MULTILINE);

    /**
     * The stacks with which a correct kernel answers what programs do on purpose. A patch may reword a message, so
     * a function that only reports is also known by its name.
     */
    private static final Pattern PROVOKED = Pattern.compile(String.join(
            "|",
            // Injected failures, and the allocations that fail by them or by raised watermarks.
            "should_fail|fail_dump|, probability \\d",
            "warn_alloc|, mode:0x",
            "kmem_cache_create.* failed with error",
            "percpu: allocation failed",
            "dump_header|invoked oom-killer",
            // The kernel accesses a page below a stack, or meets a userfault for which it cannot wait.
            "GUP no longer grows",
            "ALLOW_RETRY missing"));

    /** The lines of a report that do not help to find the bug. */
    private static final Pattern MACHINE_STATE =
            Pattern.compile("(x\\d+ ?|sp |pstate|Hardware name|Modules linked in):.*");

    private Crashes() {}

    /** The first crash, or null. {@code symbolize} turns return addresses into lines of {@code function+0xoffset}. */
    static @Nullable Failure find(Trace trace, int call, Function<long[], String> symbolize) {
        return find(trace, trace.console(), call, symbolize);
    }

    /** Returns the first crash in a trace or in console output that has begun before it, or null. */
    static @Nullable Failure find(Trace trace, String console, int call, Function<long[], String> symbolize) {
        Matcher report = REPORT.matcher(console);
        if (report.find()) {
            return reported(String.valueOf(report.group(1)), console.substring(report.start()), call);
        }
        return trace.end() == Trace.End.STALLED ? stall(trace, call, symbolize) : stackDump(console, call);
    }

    /** Returns the failure for a report of the kernel. {@code text} is the console from its headline on. */
    private static Failure reported(String headline, String text, int call) {
        String message = headline.replaceFirst(" CPU: \\d+ PID: \\d+", "");
        Failure.Kind kind = kind(message);
        String locks = lockClasses(text);
        boolean ofLockdep = kind == Failure.Kind.REPORT && message.startsWith("WARNING:") && !locks.isEmpty();
        String detail = text.lines()
                .takeWhile(line -> !line.contains("[ end trace"))
                .filter(line -> !MACHINE_STATE.matcher(line).matches())
                .limit(ofLockdep ? MAX_LOCKDEP_LINES : MAX_LINES)
                .collect(Collectors.joining("\n"));

        return new Failure(
                kind, subject(kind, message, text) + (ofLockdep ? " at " + locks : ""), call, message, detail, null, 0);
    }

    /**
     * The lock that is wanted and the one that is held. They are sorted, since either order may be the one that lockdep
     * sees last.
     */
    private static String lockClasses(String report) {
        return LOCK_CLASS
                .matcher(report)
                .results()
                .limit(2)
                .map(match -> String.valueOf(match.group(1)).replaceFirst("#\\d+", ""))
                .distinct()
                .sorted()
                .collect(Collectors.joining(" and "));
    }

    private static Failure stall(Trace trace, int call, Function<long[], String> symbolize) {
        boolean spins = trace.stack().length > 0;
        String stack = spins ? symbolize.apply(trace.stack()) : trace.text().replace("[<0>]", "");
        String message = spins
                ? "no return after " + Protocol.STALL_INSTRUCTIONS / 1_000_000 + " million instructions"
                : "a call sleeps forever";
        // The innermost function of a loop differs from sample to sample; the system call does not.
        return new Failure(Failure.Kind.STALL, first(spins ? ENTRY : FUNCTION, stack), call, message, stack, null, 0);
    }

    /** Returns the first stack dump that no program has provoked, or null. */
    private static @Nullable Failure stackDump(String console, int call) {
        for (Matcher dump = DUMP.matcher(console); dump.find(); ) {
            if (!PROVOKED.matcher(dump.group(1) + dump.group(2)).find()) {
                String subject = String.valueOf(dump.group(2));
                return new Failure(Failure.Kind.STACK_DUMP, subject, call, "dump_stack() ran", dump.group(), null, 0);
            }
        }
        return null;
    }

    private static Failure.Kind kind(String line) {
        if (line.matches("WARNING:.*\\+0x.*|.*because: VM_WARN.*")) {
            return Failure.Kind.WARNING;
        }
        if (line.matches("(kernel BUG|page dumped|Unable to handle|Internal error).*")) {
            return line.contains("BUG") ? Failure.Kind.BUG : Failure.Kind.OOPS;
        }
        return Failure.Kind.REPORT;
    }

    private static String subject(Failure.Kind kind, String line, String text) {
        if (kind != Failure.Kind.REPORT) {
            return first(kind == Failure.Kind.WARNING ? FUNCTION : PC, text);
        }
        return Headlines.subject(line);
    }

    private static String first(Pattern function, String text) {
        Matcher matcher = function.matcher(text);
        return matcher.find() ? String.valueOf(matcher.group(1)) : "";
    }
}
