package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes the output of {@code pagetwin linux list calls}: the system calls and memory accesses that a test can make on a
 * real kernel. The components of the records named {@code ...Json} are the keys in the output of {@code --json}.
 */
final class CallList {
    private CallList() {}

    /**
     * The calls that have {@code word} in their name, with the values of each argument. The first value is the default.
     *
     * @throws BadInput if no call has the word in its name
     */
    static Catalog calls(String word) {
        List<CallRow> rows = CallTable.rows().stream()
                .filter(row -> row.type().text().contains(word))
                .toList();
        if (rows.isEmpty()) {
            throw new BadInput("list calls: found '" + word + "', expected a part of a call's name");
        }
        Catalog calls = Catalog.ofItems(rows, CallList::callLines, CallJson::of);
        // Append a heading, and below it the arguments that the calls have in common.
        calls.lines().add("every call but setup also takes");
        Arg.COMMON.forEach(arg -> calls.lines().addAll(Wrap.words("  ", argumentLine(arg))));
        return calls;
    }

    /** The entry of one call: a heading, its meaning, and its arguments except those that all calls have. */
    private static List<String> callLines(CallRow row) {
        CallType type = row.type();
        List<String> parts = new ArrayList<>();
        parts.add(type.text() + (row.manPage().isEmpty() ? "" : ", see " + row.manPage()));
        parts.add(row.meaning() + (type.isInvisibleToProcess() ? " (no visible effect)" : ""));
        type.args().stream().filter(arg -> !Arg.COMMON.contains(arg)).forEach(arg -> parts.add(argumentLine(arg)));
        return parts;
    }

    /** An argument with its values and its meaning, such as {@code mte=no|yes: PROT_MTE}. */
    private static String argumentLine(Arg arg) {
        return arg.text() + "=" + values(arg) + ": " + arg.meaning();
    }

    /** The values that an argument of a call takes, as a range or as alternatives. */
    private static String values(Arg arg) {
        return arg.words().isEmpty() ? arg.min() + ".." + arg.max() : String.join("|", arg.words());
    }

    private record CallJson(
            String name, String meaning, String manPage, boolean invisible, Map<String, ArgumentJson> arguments) {
        static CallJson of(CallRow row) {
            Map<String, ArgumentJson> arguments = new LinkedHashMap<>();
            for (Arg arg : row.type().args()) {
                arguments.put(arg.text(), new ArgumentJson(values(arg), arg.meaning()));
            }
            return new CallJson(
                    row.type().text(), row.meaning(), row.manPage(), row.type().isInvisibleToProcess(), arguments);
        }
    }

    private record ArgumentJson(String values, String meaning) {}
}
