package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.Set;

/**
 * Writes the C statements for one call. Of the helpers, {@code CHECK(call)} reports SKIP if the call fails, and
 * {@code fail_nth(n)} makes the n-th allocation from now on fail; 0 turns that off.
 */
final class CallStatements {
    /** CPU instructions fail with a signal. All other calls return errors. */
    private static final Set<CallType> INSTRUCTIONS =
            Set.of(CallType.READ, CallType.LOAD, CallType.LDG, CallType.CHECKED_LOAD, CallType.STORE, CallType.STG);

    private final KernelCex cex;

    private final CStatements body;

    private final SettingStatements settings;

    CallStatements(KernelCex cex, CStatements body, SettingStatements settings) {
        this.cex = cex;
        this.body = body;
        this.settings = settings;
    }

    /** Checks no observed value. If the call {@code mustSucceed}, an error makes the reproducer report SKIP. */
    void add(Call call, boolean mustSucceed) throws NoShortReproducer {
        String code = expression(call);
        if (call.type() == CallType.THP) {
            // This call only changes the kernel's settings for transparent huge pages.
            settings.addThpSettings(call);
        } else if (isInstruction(call)) {
            addInstructionInLoops(call, code);
        } else if (!code.isEmpty()) {
            body.add(mustSucceed ? "CHECK(" + code + ");" : "(void)ERROR_OF(" + code + ");");
        }
    }

    private void addInstructionInLoops(Call call, String instruction) {
        boolean coversSeveralPages = call.has(Arg.LEN);
        boolean coversSeveralGranules = call.has(Arg.GRANULES);
        String nesting = "";
        if (coversSeveralPages) {
            body.add("for (int i = 0; i < " + call.len() + "; i++)");
            nesting += "\t";
        }
        if (coversSeveralGranules) {
            int first = call.get(Arg.GRANULE);
            body.add(nesting + "for (int g = " + first + "; g < " + (first + call.get(Arg.GRANULES)) + "; g++)");
            nesting += "\t";
        }
        body.add(nesting + instruction + ";");
    }

    /**
     * If the call returns an error and later calls need its effect, it is made again without the injected failure, as
     * in the run that found the bug.
     */
    void addWithInjectedFailure(Call call) throws NoShortReproducer {
        boolean isSyscallWithEffect = !isInstruction(call) && !call.type().isInvisibleToProcess();
        // With unchecked=yes any call may fail, and later calls rely only on a fork, which creates their process.
        boolean mayAnyCallFail = cex.finding().program().setup().has(Arg.UNCHECKED);
        boolean isReliedOn = !mayAnyCallFail || call.type() == CallType.FORK;
        body.add("fail_nth(nth);");
        if (isSyscallWithEffect && isReliedOn) {
            body.add("int error = ERROR_OF(" + expression(call) + ");");
            body.add("fail_nth(0);");
            body.add("if (error)");
            body.add("\tCHECK(" + expression(call) + ");");
        } else {
            add(call, /* mustSucceed= */ false);
            body.add("fail_nth(0);");
        }
    }

    String expression(Call call) throws NoShortReproducer {
        return CTemplates.fill(CTemplates.templatesFor(call).get(0), Placeholders.valuesFor(cex, call));
    }

    static boolean isInstruction(Call call) {
        return INSTRUCTIONS.contains(call.type());
    }
}
