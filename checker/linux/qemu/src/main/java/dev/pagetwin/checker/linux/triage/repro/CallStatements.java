package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.Set;

/**
 * Writes the C statements for one call of a test program, from the call's template in {@link CTemplates}. The
 * statements go into a {@link ShortReproducer}, a small C program that reproduces a failure. They use these helpers of
 * {@code helpers.txt}:
 *
 * <ul>
 *   <li>{@code CHECK(call)} reports SKIP if the call fails, and {@code ERROR_OF(call)} gives its errno.
 *   <li>{@code fail_nth(n)} makes the n-th allocation from now on fail; 0 turns that off.
 * </ul>
 */
final class CallStatements {
    /** The accesses that are CPU instructions, and so fail with a signal. All other calls return errors. */
    private static final Set<CallType> INSTRUCTIONS =
            Set.of(CallType.READ, CallType.LOAD, CallType.LDG, CallType.CHECKED_LOAD, CallType.STORE, CallType.STG);

    /** The counterexample: the failure, its program, and the settings of the kernel. */
    private final KernelCex cex;

    /** The body of the reproducer's {@code main()}, to which the statements are added. */
    private final CStatements body;

    private final SettingStatements settings;

    CallStatements(KernelCex cex, CStatements body, SettingStatements settings) {
        this.cex = cex;
        this.body = body;
        this.settings = settings;
    }

    /**
     * Adds a call without checking the values that it observes.
     *
     * @param mustSucceed whether an error makes the reproducer report SKIP; if not, errors are ignored
     */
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

    /** Repeats an instruction for each page and each granule of its call. A granule is the 16 bytes with one tag. */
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
     * Adds a call in which one allocation is made to fail. The C variable {@code nth} says which allocation. If the
     * call then returns an error and later calls need its effect, the call is made again without the injected failure.
     * pagetwin has done the same in the run that found the failure.
     */
    void addWithInjectedFailure(Call call) throws NoShortReproducer {
        boolean isSyscallWithEffect = !isInstruction(call) && !call.type().isInvisibleToProcess();
        // Normally, later calls rely on every earlier call. But a program with unchecked=yes lets any call fail. There,
        // later calls rely only on a fork, which creates their process.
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

    /** The C expression that makes a call. */
    String expression(Call call) throws NoShortReproducer {
        return CTemplates.fill(CTemplates.templatesFor(call).get(0), Placeholders.valuesFor(cex, call));
    }

    static boolean isInstruction(Call call) {
        return INSTRUCTIONS.contains(call.type());
    }
}
