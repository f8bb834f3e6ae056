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

final class CallList {
    private CallList() {}

    /**
     * An argument's first value is its default.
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
        calls.lines().add("every call but setup also takes");
        Arg.COMMON.forEach(arg -> calls.lines().addAll(Wrap.words("  ", argumentLine(arg))));
        return calls;
    }

    private static List<String> callLines(CallRow row) {
        CallType type = row.type();
        List<String> parts = new ArrayList<>();
        parts.add(type.text() + (row.manPage().isEmpty() ? "" : ", see " + row.manPage()));
        parts.add(row.meaning() + (type.isInvisibleToProcess() ? " (no visible effect)" : ""));
        type.args().stream().filter(arg -> !Arg.COMMON.contains(arg)).forEach(arg -> parts.add(argumentLine(arg)));
        return parts;
    }

    private static String argumentLine(Arg arg) {
        return arg.text() + "=" + values(arg) + ": " + arg.meaning();
    }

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
