package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the changes of a patch whose effect no run in the model can show:
 *
 * <ul>
 *   <li>barriers, flushes and other {@link InertCalls} that the patch removes or weakens;
 *   <li>edits of {@code #if} lines, since only one kernel configuration is compiled;
 *   <li>new casts to 32 bits. The code is compiled to 32-bit WebAssembly, where a {@code long} has only 32 bits. So
 *       casting a {@code long} loses nothing in the test, although it may in the kernel.
 * </ul>
 */
final class InvisibleChanges {
    /** A cast to a 32-bit type, such as {@code ( u32 )}, in a text with one space between tokens. */
    private static final Pattern NARROWING_CAST =
            Pattern.compile("(?<!sizeof )\\( ([us]32|int|unsigned|unsigned int) \\)");

    private InvisibleChanges() {}

    /** Names each such change to a file, as in {@code dsb (contpte.c)}. */
    static Stream<String> describe(PatchedSources.Change change) {
        SourceFile before = change.before();
        SourceFile after = change.after();
        List<String> names = new ArrayList<>(InertCalls.weakenedBy(before, after));
        // Report a new #if only if it tests the kernel configuration.
        names.addAll(without(conditionsOf(before), conditionsOf(after)));
        for (String addedCondition : without(conditionsOf(after), conditionsOf(before))) {
            if (addedCondition.contains("CONFIG_")) {
                names.add(addedCondition);
            }
        }
        names.addAll(without(narrowingCastsOf(after), narrowingCastsOf(before)));
        return names.stream()
                .distinct()
                .map(name -> name + " (" + change.patchedCopy().getFileName() + ")");
    }

    private static List<String> without(List<String> elements, List<String> removed) {
        List<String> rest = new ArrayList<>(elements);
        removed.forEach(rest::remove);
        return rest;
    }

    private static List<String> narrowingCastsOf(SourceFile file) {
        return NARROWING_CAST
                .matcher(String.join(" ", file.words()))
                .results()
                .map(cast -> "a cast to " + cast.group(1) + ", since long has only 32 bits here")
                .toList();
    }

    private static List<String> conditionsOf(SourceFile file) {
        // In a directive, word 0 is the "#" and word 1 is the keyword.
        return file.units().stream()
                .filter(unit ->
                        unit.is(Unit.Kind.IF_DIRECTIVE) && unit.words().get(1).matches("(el)?if.*"))
                .map(unit -> "#" + String.join(" ", unit.words()).substring(1).strip())
                .toList();
    }
}
