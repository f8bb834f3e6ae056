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
 * result.
 */
final class WrongValueCheck {
    private final Program program;
    private final Call call;

    private final Mismatch mismatch;

    private final CallStatements translator;

    private final CStatements body;

    WrongValueCheck(Program program, Call call, Mismatch mismatch, CallStatements translator, CStatements body) {
        this.program = program;
        this.call = call;
        this.mismatch = mismatch;
        this.translator = translator;
        this.body = body;
    }

    void addCallAndCheck() throws NoShortReproducer {
        if (injectsIntoThisCall()) {
            // Make the call's nth allocation fail. The injection loop sets the C variable nth.
            body.add("fail_nth(nth);");
        }
        if (mismatch.kind() == Kind.WRONG_VMLCK) {
            addCheckForAllowedValues(translator.expression(call), "locked pages", mismatch.allowed());
        } else if (mismatch.kind() == Kind.WRONG_RESULT) {
            addResultCheck();
        } else {
            addAccessCheck();
        }
    }

    /**
     * The list of right results may be incomplete, so only the recorded mistake is rejected: if the call has returned 2
     * pages instead of 4, any result above 2 passes.
     */
    private void addResultCheck() throws NoShortReproducer {
        long expected = mismatch.allowed().get(0);
        long found = mismatch.found();
        String code = translator.expression(call);
        if (found < 0 || expected < 0) {
            addCheck("ERROR_OF(" + code + ")", "errno", errnoName(expected), "value != " + errnoName(found));
        } else if (found < expected) {
            addCheck(code, "pages", "more than " + found, "value > " + found);
        } else {
            addCheck(code, "pages", "at most " + expected, "value <= " + expected);
        }
    }

    private void addAccessCheck() throws NoShortReproducer {
        int pagesBefore = mismatch.page();
        if (pagesBefore > 0) {
            addUncheckedAccess(call.with(Arg.LEN, pagesBefore));
        }
        Call accessToWrongPage = call.with(Arg.VA, call.va() + pagesBefore).with(Arg.LEN, 1);
        if (mismatch.kind() == Kind.WRONG_FAULT) {
            addFaultCheck(accessToWrongPage);
        } else {
            addContentCheck(accessToWrongPage);
        }
    }

    private void addContentCheck(Call access) throws NoShortReproducer {
        boolean isTagWrong = mismatch.kind() == Kind.LOST_TAGS || mismatch.kind() == Kind.WRONG_TAGS;
        Call read = access;
        if (access.type() == CallType.READ) {
            // A READ gets both data and tags. The check needs only the wrong part: LDG loads a tag, and LOAD the data.
            read = access.withType(isTagWrong ? CallType.LDG : CallType.LOAD);
        }
        String code = translator.expression(read.with(Arg.GRANULE, mismatch.granule()));
        addCheckForAllowedValues(code, isTagWrong ? "tag" : "data", mismatch.allowed());
    }

    private void addFaultCheck(Call access) throws NoShortReproducer {
        Fault found = toFault(mismatch.found());
        if (CallStatements.isInstruction(access)) {
            Fault expected = toFault(mismatch.allowed().get(0));
            // A load or store faults with a signal. The reproducer's handler saves it in the C variable "caught".
            body.add("caught = 0;");
            addUncheckedAccess(access);
            addCheck("caught", "signal", signalName(expected), "value != " + signalName(found));
        } else {
            // A system call reports a fault by returning -1. The recorded outcome was wrong, so expect the opposite.
            boolean shouldFault = found == Fault.NONE;
            String hasFaulted = translator.expression(access) + " == -1";
            addCheckForAllowedValues(hasFaulted, "errors", List.of(shouldFault ? 1L : 0L));
        }
    }

    private void addUncheckedAccess(Call access) throws NoShortReproducer {
        translator.add(access, /* mustSucceed= */ true);
    }

    private boolean injectsIntoThisCall() {
        return call.has(Arg.FAIL_NTH);
    }

    /** A {@link Mismatch} stores a fault as its ordinal. */
    private static Fault toFault(long ordinal) {
        return Fault.values()[(int) ordinal];
    }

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

    private void addCheckForAllowedValues(String code, String label, List<Long> allowed) {
        String values = allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        String isAllowed =
                "value == " + allowed.stream().map(String::valueOf).collect(Collectors.joining(" || value == "));
        addCheck(code, label, values, isAllowed);
    }

    /**
     * {@code passes} is a C condition on {@code value}, the result of {@code code}. {@code label} and {@code expected}
     * are for the message.
     */
    private void addCheck(String code, String label, String expected, String passes) {
        body.add("long value = " + code + ";");
        if (injectsIntoThisCall()) {
            body.add("fail_nth(0);"); // turns the injection off
        }
        body.addUnindented("");
        String print = "printf(\"# " + label + ": found %ld, expected " + expected + "\\n\", value);";
        boolean injectsIntoAnyCall = program.uses(Arg.FAIL_NTH);
        if (injectsIntoAnyCall) {
            // Each child of the injection loop gets here. One that passes exits silently, so that the next is tried.
            body.add("if (" + passes + ")");
            body.add("\treturn 0;");
            body.add(print);
            body.add("return report(0);"); // prints "not ok"
        } else {
            body.add(print);
            body.add("return report(" + passes + ");");
        }
    }
}
