package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.wording.Headlines;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the first crash in the trace of a guest, which includes its console output, and turns it into a
 * {@link Failure}. It looks for, in this order:
 *
 * <ol>
 *   <li>a report of the kernel, such as a WARN, BUG, oops, panic or lockdep warning;
 *   <li>a stall: a system call or memory access of the test program that spins or sleeps forever;
 *   <li>the output of {@code dump_stack()}, unless the test program has provoked it on purpose.
 * </ol>
 *
 * <p>Each failure gets a <i>subject</i>: a short text that is the same in every run, usually the name of the function
 * that crashed. Failures with the same kind and subject count as one bug.
 */
final class Crashes {
    /** The most lines of a report that a failure keeps. */
    private static final int MAX_LINES = 60;

    /** The higher limit for a report of lockdep, which has a stack for each lock in the cycle. */
    private static final int MAX_LOCKDEP_LINES = 160;

    /**
     * A lock in a report of lockdep: its address, class and usage bits, as in
     * <code>ffff000001234568 (&amp;mm-&gt;mmap_lock){++++}</code>. Group 1 is the class.
     */
    private static final Pattern LOCK_CLASS = Pattern.compile("\\p{XDigit}{16} \\((\\S+)\\)\\{[-+.?]+}");

    /** The first line of a report. Group 1 is that line without its timestamp. */
    private static final Pattern REPORT = Pattern.compile(
            "^(?:\\[[^]]*] ?)*" // The timestamp, and any other prefix in brackets.
                    + "((?:WARNING:|BUG[: ]|kernel BUG|Unable to handle (?!swap)|Internal error|Kernel panic"
                    + "|UBSAN:|pagealloc: "
                    + "|\\w+: (?:Bad|Unused) swap" // A function's complaint about a swap entry.
                    + "|\\S+:\\d+: bad p[mu4g]d" // A corrupt entry at an upper level of the page tables.
                    + "|page dumped because: VM_).*)$",
            Pattern.MULTILINE);

    /** A stack frame, such as {@code unuse_pte.isra.0+0x1c}. Group 1 is the function, without the compiler's suffix. */
    private static final Pattern FUNCTION = Pattern.compile("([A-Za-z_]\\w*)[.\\w]*\\+0x");

    /** The program counter in a register dump. Group 1 is its function. */
    private static final Pattern PC = Pattern.compile("pc : " + FUNCTION);

    /** The entry function of a system call. Group 1 is the name of the call. */
    private static final Pattern SYSCALL_ENTRY = Pattern.compile("__arm64_sys_(\\w+)");

    /**
     * The output of {@code dump_stack()}. Group 1 is the line before it, which mostly gives the reason. Group 2 is the
     * function that called it.
     */
    private static final Pattern STACK_DUMP = Pattern.compile(
            "^(.*\n)?"
                    + ".*CPU: \\d+ .*Comm: .*\n" // The header.
                    + "(?:.*\n){1,12}?" // The hardware name, and the frames of the unwinder.
                    + "(?:.* _*dump_stack(?:_lvl)?\\+0x.*\n)++" // The frames of dump_stack() itself.
                    + ".*? " + FUNCTION + ".*" // Its caller.
                    + "(?:\n.*\\+0x.*){0," + MAX_LINES + "}", // The rest of the stack.
            Pattern.MULTILINE);

    /**
     * The stack dumps that a correct kernel prints when our test programs provoke them. Where possible, a dump is
     * listed twice, by the function that prints it and by its message. It is then still recognized if a patch changes
     * one of the two.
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

    /**
     * Returns the first crash in a trace, or null.
     *
     * @param call the number of the test program's call that the failure will name, or {@link Failure#NO_CALL}
     * @param symbolize turns return addresses into lines of the form {@code function+0xoffset}
     */
    static @Nullable Failure find(Trace trace, int call, Function<long[], String> symbolize) {
        return find(trace, trace.console(), call, symbolize);
    }

    /**
     * Like the other {@code find}, but searches the given console output instead of the trace's own. So a caller can
     * include earlier output.
     */
    static @Nullable Failure find(Trace trace, String console, int call, Function<long[], String> symbolize) {
        Matcher report = REPORT.matcher(console);
        if (report.find()) {
            return parseReport(String.valueOf(report.group(1)), console.substring(report.start()), call);
        }
        return trace.end() == Trace.End.STALLED ? stall(trace, call, symbolize) : stackDump(console, call);
    }

    /** Returns the failure for a report of the kernel. {@code text} is the console from its headline on. */
    private static Failure parseReport(String headline, String text, int call) {
        String message = headline.replaceFirst(" CPU: \\d+ PID: \\d+", "");
        Failure.Kind kind = kind(message);
        String locks = lockClasses(text);
        boolean isLockdepReport = kind == Failure.Kind.REPORT && message.startsWith("WARNING:") && !locks.isEmpty();
        String detail = text.lines()
                .takeWhile(line -> !line.contains("[ end trace"))
                .filter(line -> !MACHINE_STATE.matcher(line).matches())
                .limit(isLockdepReport ? MAX_LOCKDEP_LINES : MAX_LINES)
                .collect(Collectors.joining("\n"));

        String subject = subject(kind, message, text) + (isLockdepReport ? " at " + locks : "");
        return crash(kind, subject, call, message, detail);
    }

    private static Failure crash(Failure.Kind kind, String subject, int call, String message, String detail) {
        return new Failure(kind, subject, call, message, detail, /* mismatch= */ null, /* amount= */ 0);
    }

    /**
     * Returns the classes of the two locks in a lockdep report, the lock being acquired and the lock being held. Empty
     * for any other report. They are sorted, since lockdep may see the two lock orders in either sequence.
     */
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

    /**
     * Returns the failure for a stall. If the call spins, {@code trace.stalledStack()} is a sample of its stack. If the
     * call sleeps, {@code trace.text()} has the stack of the sleeping task.
     */
    private static Failure stall(Trace trace, int call, Function<long[], String> symbolize) {
        boolean spins = trace.stalledStack().length > 0;
        // /proc/PID/stack puts "[<0>]" before each frame.
        String stack =
                spins ? symbolize.apply(trace.stalledStack()) : trace.allText().replace("[<0>]", "");
        String message = spins
                ? "no return after " + Protocol.STALL_INSTRUCTIONS / 1_000_000 + " million instructions"
                : "a call sleeps forever";
        // A spinning call is named after its system call, since its innermost function differs from sample to sample.
        String subject = firstFunction(spins ? SYSCALL_ENTRY : FUNCTION, stack);
        return crash(Failure.Kind.STALL, subject, call, message, stack);
    }

    /** Returns the first stack dump that no program has provoked, or null. */
    private static @Nullable Failure stackDump(String console, int call) {
        for (Matcher dump = STACK_DUMP.matcher(console); dump.find(); ) {
            String reasonAndCaller = dump.group(1) + dump.group(2);
            if (!PROVOKED.matcher(reasonAndCaller).find()) {
                String subject = String.valueOf(dump.group(2));
                return crash(Failure.Kind.STACK_DUMP, subject, call, "dump_stack() ran", dump.group());
            }
        }
        return null;
    }

    /** Classifies a report by its headline. */
    private static Failure.Kind kind(String line) {
        // The headline of a WARN names a function with its offset, whereas the headline of a lockdep warning does not.
        if (line.matches("WARNING:.*\\+0x.*|.*because: VM_WARN.*")) {
            return Failure.Kind.WARNING;
        }
        if (line.matches("(kernel BUG|page dumped|Unable to handle|Internal error).*")) {
            return line.contains("BUG") ? Failure.Kind.BUG : Failure.Kind.OOPS;
        }
        return Failure.Kind.REPORT;
    }

    /**
     * Returns the function that a WARN, BUG or oops names. For any other report, returns the constant part of its
     * headline.
     */
    private static String subject(Failure.Kind kind, String line, String text) {
        if (kind != Failure.Kind.REPORT) {
            // A WARN names its function first. For a BUG or an oops, the function is in the register dump.
            return firstFunction(kind == Failure.Kind.WARNING ? FUNCTION : PC, text);
        }
        return Headlines.subject(line);
    }

    /** Group 1 of the pattern's first match in a text; empty if there is none. */
    private static String firstFunction(Pattern function, String text) {
        Matcher matcher = function.matcher(text);
        return matcher.find() ? String.valueOf(matcher.group(1)) : "";
    }
}
