package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The generated part of a {@link CReproducer}, a C file that reproduces a failure without pagetwin. It consists of C
 * tables that say which calls to make and what to check. reproducer.h declares their structures.
 *
 * @param name the name of the test
 * @param checks the values that the calls must observe
 * @param leakCounters the names of the kernel counters that must not keep growing, such as "swap slots"
 * @param blindSpot why the reproducer may miss the failure, or empty; see {@link BlindSpots}
 * @param expectsProcessDeath whether the failure is the death of a process
 * @param mustComplete whether the failure is that the program ends before its last call
 * @param settings the values that the user has given for kernel files, such as sysfs files, with {@code --set}
 */
record ReproducerTables(
        String name,
        int pageSize,
        Program program,
        List<ReproducerCheck> checks,
        List<String> leakCounters,
        String blindSpot,
        boolean expectsProcessDeath,
        boolean mustComplete,
        List<Setting> settings) {
    /** Matches a character that may not appear in the test's name, which becomes a C string. */
    private static final String UNSAFE_IN_NAME = "[^\\w :.-]";

    /** The longest name of a test. */
    private static final int MAX_NAME_LENGTH = 60;

    String toC() {
        String safeName = name.replaceAll(UNSAFE_IN_NAME, "_");
        return """

                static struct test test = {
                \t.name = "%s",
                \t.page_size = %s,
                \t.process_dies = %s,
                \t.must_complete = %s,
                \t.blind_spot = "%s",
                };

                /* Written at boot, before the swap devices are made. */
                static const struct setting user_settings[] = {
                %s\t{}
                };

                /* va, len, to and off count pages. len, granules and pages default to 1. */
                static struct call program[] = {
                %s};

                /* If one of these fails, the run says nothing. */
                static const u8 must_succeed[CALL_TYPES] = {
                \t[CALL_SETUP] = 1,
                %s};

                static const struct check checks[] = {
                \t/* call, field, first and last page, first and last granule, rule, values */
                %s\t{}
                };

                static const struct leak_counter leak_counters[] = {
                %s\t{}
                };

                /* From 1 on. */
                static const char *const errno_names[] = {
                \t%s
                };
                """.formatted(
                        safeName.substring(0, Math.min(safeName.length(), MAX_NAME_LENGTH)),
                        pageSize,
                        expectsProcessDeath ? 1 : 0,
                        mustComplete ? 1 : 0,
                        blindSpot,
                        settingRows(),
                        programRows(),
                        mustSucceedRows(),
                        checks.stream().map(ReproducerCheck::toC).collect(Collectors.joining()),
                        leakCounters.stream().map(this::leakCounterRow).collect(Collectors.joining()),
                        String.join("\n\t", ReproducerComment.wrap(errnoNames())));
    }

    private String settingRows() {
        return settings.stream()
                .map(setting -> "\t{ \"" + setting.path() + "\", \"" + setting.value() + "\\n\" },\n")
                .collect(Collectors.joining());
    }

    /**
     * The rows of {@code program[]}: first the setup, which holds the program's settings, and then each call. A row
     * sets only the arguments that differ from their defaults.
     */
    private String programRows() {
        StringBuilder text = new StringBuilder(programRow(0, program.setup()));
        for (int number = 1; number <= program.calls().size(); number++) {
            text.append(programRow(number, program.calls().get(number - 1)));
        }
        return text.toString();
    }

    private static String programRow(int index, Call call) {
        StringBuilder text = new StringBuilder("\t[" + index + "] = { .type = CALL_" + call.type());
        for (Arg arg : call.type().args()) {
            if (call.has(arg)) {
                text.append(", ." + Output.lowerCaseName(arg) + " = " + cConstant(arg, call.get(arg)));
            }
        }
        return text.append(" },\n").toString();
    }

    /** The C for an argument's value: a number, or a constant such as {@code ARG_SWAP_LOOP} if the value has a name. */
    private static String cConstant(Arg arg, int value) {
        // words() has the names of an argument's values. A number has none, and a flag has "no" and "yes".
        boolean isNumberOrFlag = arg.words().isEmpty() || arg.words().contains("yes");
        return isNumberOrFlag
                ? Integer.toString(value)
                : "ARG_" + arg + "_" + arg.text(value).replaceAll("\\W", "_").toUpperCase(Locale.ROOT);
    }

    /** The rows of {@code must_succeed[]}: the types of the calls that are neither expected nor allowed to fail. */
    private String mustSucceedRows() {
        // A call is expected to fail if it has Arg.ERROR, or if it makes an invalid request on purpose (testsRefusal).
        // In a program with Arg.UNCHECKED, the specification does not define the results, so any call may fail.
        return program.calls().stream()
                .filter(call -> !call.has(Arg.ERROR) && !call.type().testsRefusal())
                .map(Call::type)
                .filter(type -> !type.mayReturnError() && !program.uses(Arg.UNCHECKED))
                .distinct()
                .map(type -> "\t[CALL_" + type + "] = 1,\n")
                .collect(Collectors.joining());
    }

    /** Returns the initializer of a {@code struct leak_counter} of reproducer.h; empty if there is no such counter. */
    private String leakCounterRow(String counterName) {
        LeakCounter counter = LeakCounter.named(counterName, pageSize).orElse(null);
        if (counter == null) {
            return "";
        }
        // The unit is empty, or " kB" with its leading space.
        String label = counter.unit().isEmpty() ? counterName : counterName + " in" + counter.unit();
        StringBuilder text = new StringBuilder("\t{ \"" + label + "\", {\n");
        // A counter is a sum of terms. Each term is a factor times a number, which is found by its key in a file such
        // as /proc/meminfo.
        for (LeakCounter.Term term : counter.terms()) {
            text.append("\t\t{ " + term.factor() + ", \"" + term.path() + "\", \"" + term.key() + "\" },\n");
        }
        return text.append("\t} },\n").toString();
    }

    /** The names of the common errnos as C strings, separated by commas. */
    private static String errnoNames() {
        return Errno.commonNames().stream().map(error -> '"' + error + '"').collect(Collectors.joining(", "));
    }
}
