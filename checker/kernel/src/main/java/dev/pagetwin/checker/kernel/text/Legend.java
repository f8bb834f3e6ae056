package dev.pagetwin.checker.kernel.text;

import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Explains the calls and arguments of a program. */
public final class Legend {
    private Legend() {}

    /** The terms that the program uses, with their meanings. */
    public static Map<String, String> of(Program program) {
        Set<String> used = new HashSet<>(List.of(program.toString().split("(?<==)\\S+\\s*|\\s+")));
        Map<String, String> legend = new LinkedHashMap<>();
        CallTable.rows().forEach(row -> legend.put(row.type().text(), row.meaning()));
        Stream.of(Arg.values()).forEach(arg -> legend.put(arg.text() + "=", arg.meaning()));
        legend.keySet().retainAll(used);
        legend.put("granule", "16 bytes with one MTE tag; a page has 256 under test");
        return legend;
    }
}
