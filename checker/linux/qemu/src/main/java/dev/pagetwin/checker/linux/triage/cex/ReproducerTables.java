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
 * The generated C tables of a {@link CReproducer}, whose structures reproducer.h declares.
 *
 * @param blindSpot why the reproducer may miss the failure, or empty; see {@code BlindSpots}
 * @param mustComplete whether the failure is that the program ends before its last call
 */
record ReproducerTables(
        String name,
        int pageSize,
        Program program,
        List<ReproducerCheck> checks,
        List<LeakCounter> leakCounters,
        String blindSpot,
        boolean expectsProcessDeath,
        boolean mustComplete,
        List<Setting> settings) {
    /** The test's name becomes a C string. */
    private static final String UNSAFE_IN_NAME = "[^\\w :.-]";

    private static final int MAX_NAME_LENGTH = 60;

    /** A row of zeros, by which the C code finds the end of a table. */
    private static final String END_MARKER_ROW = "\t{}\n";

    String toC() {
        List<String> definitions = List.of(
                testStruct(),
                settingsTable(),
                programTable(),
                mustSucceedTable(),
                checksTable(),
                leakCountersTable(),
                errnoNamesTable());
        return "\n" + String.join("\n", definitions);
    }

    private String testStruct() {
        String safeName = name.replaceAll(UNSAFE_IN_NAME, "_");
        String shortName = safeName.substring(0, Math.min(safeName.length(), MAX_NAME_LENGTH));
        return """
                static struct test test = {
                \t.name = "%s",
                \t.page_size = %s,
                \t.process_dies = %s,
                \t.must_complete = %s,
                \t.blind_spot = "%s",
                };
                """.formatted(shortName, pageSize, expectsProcessDeath ? 1 : 0, mustComplete ? 1 : 0, blindSpot);
    }

    private String settingsTable() {
        String rows = settings.stream()
                .map(setting -> "\t{ \"" + setting.path() + "\", \"" + setting.value() + "\\n\" },\n")
                .collect(Collectors.joining());
        return "/* Written at boot, before the swap devices are made. */\n"
                + array("static const struct setting user_settings[]", rows + END_MARKER_ROW);
    }

    /** Row 0 is the setup, and row n is call n. */
    private String programTable() {
        StringBuilder rows = new StringBuilder(programRow(0, program.setup()));
        for (int number = 1; number <= program.calls().size(); number++) {
            rows.append(programRow(number, program.calls().get(number - 1)));
        }
        return "/* va, len, to and off count pages. len, granules and pages default to 1. */\n"
                + array("static struct call program[]", rows.toString());
    }

    private static String programRow(int index, Call call) {
        StringBuilder text = new StringBuilder("\t[" + index + "] = { .type = CALL_" + call.type());
        for (Arg arg : call.type().args()) {
            boolean differsFromDefault = call.has(arg);
            if (differsFromDefault) {
                text.append(", ." + Output.lowerCaseName(arg) + " = " + cConstant(arg, call.get(arg)));
            }
        }
        return text.append(" },\n").toString();
    }

    private static String cConstant(Arg arg, int value) {
        List<String> valueNames = arg.words();
        boolean isNumber = valueNames.isEmpty();
        boolean isYesNoFlag = valueNames.contains("yes");
        if (isNumber || isYesNoFlag) {
            return Integer.toString(value);
        }
        return "ARG_" + arg + "_" + arg.text(value).replaceAll("\\W", "_").toUpperCase(Locale.ROOT);
    }

    /** If one of these calls fails, the run neither passes nor fails, unless {@code mustComplete} is set. */
    private String mustSucceedTable() {
        String rows = program.calls().stream()
                .filter(this::mustSucceed)
                .map(Call::type)
                .distinct()
                .map(type -> "\t[CALL_" + type + "] = 1,\n")
                .collect(Collectors.joining());
        return "/* If one of these fails, the run says nothing. */\n"
                + array("static const u8 must_succeed[CALL_TYPES]", "\t[CALL_SETUP] = 1,\n" + rows);
    }

    private boolean mustSucceed(Call call) {
        boolean isMeantToFail = call.has(Arg.ERROR) || call.type().testsRefusal();
        // With the setting unchecked=yes, any call may return an error.
        boolean isAllowedToFail = call.type().mayReturnError() || program.uses(Arg.UNCHECKED);
        return !isMeantToFail && !isAllowedToFail;
    }

    private String checksTable() {
        String columnNames = "\t/* call, field, first and last page, first and last granule, rule, values */\n";
        String rows = checks.stream().map(ReproducerCheck::toC).collect(Collectors.joining());
        return array("static const struct check checks[]", columnNames + rows + END_MARKER_ROW);
    }

    private String leakCountersTable() {
        String rows =
                leakCounters.stream().map(ReproducerTables::leakCounterRow).collect(Collectors.joining());
        return array("static const struct leak_counter leak_counters[]", rows + END_MARKER_ROW);
    }

    private static String leakCounterRow(LeakCounter counter) {
        String label = counter.unit().isEmpty()
                ? counter.name()
                : counter.name() + " in " + counter.unit().strip();
        StringBuilder text = new StringBuilder("\t{ \"" + label + "\", {\n");
        for (LeakCounter.Term term : counter.terms()) {
            text.append("\t\t{ " + term.factor() + ", \"" + term.path() + "\", \"" + term.key() + "\" },\n");
        }
        return text.append("\t} },\n").toString();
    }

    /** The first element is the name of errno 1. */
    private static String errnoNamesTable() {
        String names =
                Errno.commonNames().stream().map(error -> '"' + error + '"').collect(Collectors.joining(", "));
        String rows = "\t" + String.join("\n\t", ReproducerComment.wrap(names)) + "\n";
        return "/* From 1 on. */\n" + array("static const char *const errno_names[]", rows);
    }

    /** Each of the rows must end with a newline. */
    private static String array(String declaration, String rows) {
        return declaration + " = {\n" + rows + "};\n";
    }
}
