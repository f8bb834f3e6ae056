package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes the end of a {@link ShortReproducer}: the call that has observed a wrong value, and the check that reports the
 * KTAP result. For a lost tag, the statements are like these:
 *
 * <pre>
 * long value = load_tag(PAGE(0));
 *
 * printf("# tag: found %ld, expected 1\n", value);
 * return report(value == 1);
 * </pre>
 */
final class WrongValueCheck {
    private final Program program;
    private final Call call;

    /** The wrong value that the call has found in the recorded run, and the values that would have been right. */
    private final Mismatch wrong;

    /** Translates a call to C. Its {@code add} method appends the result to {@link #body}. */
    private final CallStatements calls;

    private final CStatements body;

    /** Prepares the check of {@code call}, in which the recorded run has observed the value {@code wrong}. */
    WrongValueCheck(Program program, Call call, Mismatch wrong, CallStatements calls, CStatements body) {
        this.program = program;
        this.call = call;
        this.wrong = wrong;
        this.calls = calls;
        this.body = body;
    }

    void addCallAndCheck() throws NoShortReproducer {
        if (call.has(Arg.FAIL_NTH)) {
            // Inject a fault: make the call's nth allocation fail. The C variable nth is explained at addVerdict.
            body.add("fail_nth(nth);");
        }
        // VmLck is the amount of mlocked memory in /proc/self/status.
        if (wrong.kind() == Kind.WRONG_VMLCK) {
            addVerdictForValues(calls.expression(call), "locked pages", wrong.allowed());
        } else if (wrong.kind() == Kind.WRONG_RESULT) {
            addResultCheck();
        } else {
            addAccessCheck();
        }
    }

    /**
     * Checks a system call's result, which is a number of pages or a negative errno. {@code wrong.allowed()} may be
     * incomplete, so the check does not demand a listed result. It rejects only the recorded mistake: the same errno,
     * too few pages, or too many.
     */
    private void addResultCheck() throws NoShortReproducer {
        long expected = wrong.allowed().get(0);
        long found = wrong.found();
        String code = calls.expression(call);
        if (found < 0 || expected < 0) {
            addVerdict("ERROR_OF(" + code + ")", "errno", errnoName(expected), "value != " + errnoName(found));
        } else if (found < expected) {
            addVerdict(code, "pages", "more than " + found, "value > " + found);
        } else {
            addVerdict(code, "pages", "at most " + expected, "value <= " + expected);
        }
    }

    /**
     * Adds a memory access that went wrong at one page of its range. The access is split in two: the pages before the
     * wrong page, and then the wrong page alone, with the check. {@code wrong.page()} counts from the range's start.
     */
    private void addAccessCheck() throws NoShortReproducer {
        if (wrong.page() > 0) {
            calls.add(call.with(Arg.LEN, wrong.page()), /* mustSucceed= */ true);
        }
        Call accessToWrongPage = call.with(Arg.VA, call.va() + wrong.page()).with(Arg.LEN, 1);
        if (wrong.kind() == Kind.WRONG_FAULT) {
            addFaultCheck(accessToWrongPage);
        } else {
            addContentCheck(accessToWrongPage);
        }
    }

    /** Adds a read of the one granule (16 bytes) whose data or tag is wrong, and its check. */
    private void addContentCheck(Call access) throws NoShortReproducer {
        boolean isTagWrong = wrong.kind() == Kind.LOST_TAGS || wrong.kind() == Kind.WRONG_TAGS;
        Call read = access;
        if (access.type() == CallType.READ) {
            // A READ gets both data and tags. The check needs only the wrong part: LDG loads a tag, and LOAD the data.
            read = access.withType(isTagWrong ? CallType.LDG : CallType.LOAD);
        }
        String code = calls.expression(read.with(Arg.GRANULE, wrong.granule()));
        addVerdictForValues(code, isTagWrong ? "tag" : "data", wrong.allowed());
    }

    /** Adds an access that has wrongly faulted or not faulted, and its check. */
    private void addFaultCheck(Call access) throws NoShortReproducer {
        // For a fault, the numbers in "wrong" are ordinals of the enum Fault.
        Fault found = Fault.values()[(int) wrong.found()];
        if (CallStatements.isInstruction(access)) {
            Fault expected = Fault.values()[wrong.allowed().get(0).intValue()];
            // A load or store faults with a signal. The reproducer's handler saves it in the C variable "caught".
            body.add("caught = 0;");
            calls.add(access, /* mustSucceed= */ true);
            addVerdict("caught", "signal", signalName(expected), "value != " + signalName(found));
        } else {
            // A system call reports a fault by returning -1. The recorded outcome was wrong, so expect the opposite.
            long expectedErrors = found == Fault.NONE ? 1 : 0;
            addVerdictForValues(calls.expression(access) + " == -1", "errors", List.of(expectedErrors));
        }
    }

    /** The C name of the errno in a result, such as {@code EINVAL}; "0" for a success. */
    private static String errnoName(long result) {
        return result < 0 ? Errno.text(result).replace("-", "") : "0";
    }

    private static String signalName(Fault fault) {
        return switch (fault) {
            case NONE -> "0";
            case SIGBUS -> "SIGBUS";
            default -> "SIGSEGV";
        };
    }

    /** Adds the last statements, which pass if {@code code} gives one of the allowed values. */
    private void addVerdictForValues(String code, String label, List<Long> allowed) {
        String values = allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        String isAllowed =
                "value == " + allowed.stream().map(String::valueOf).collect(Collectors.joining(" || value == "));
        addVerdict(code, label, values, isAllowed);
    }

    /**
     * Adds the last statements, which evaluate an expression, print its value and report the result.
     *
     * <p>If the program injects an allocation failure, the reproducer forks one child after another, each with the next
     * value of the C variable {@code nth} (see {@link MainFunction#injectionLoop}). Each child runs these statements. A
     * child that passes exits silently, so that the next child is tried. A child that fails calls {@code report(0)}.
     *
     * @param code the C expression, whose result is stored in the variable {@code value}
     * @param label what the value is, for the message
     * @param expected the expected value in words, for the message
     * @param passes a C condition on {@code value}
     */
    private void addVerdict(String code, String label, String expected, String passes) {
        body.add("long value = " + code + ";");
        if (call.has(Arg.FAIL_NTH)) {
            body.add("fail_nth(0);");
        }
        body.addUnindented("");
        if (program.uses(Arg.FAIL_NTH)) {
            body.add("if (" + passes + ")");
            body.add("\treturn 0;");
        }
        body.add("printf(\"# " + label + ": found %ld, expected " + expected + "\\n\", value);");
        body.add("return report(" + (program.uses(Arg.FAIL_NTH) ? "0" : passes) + ");");
    }
}
