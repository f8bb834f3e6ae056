package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Raced;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One line of a {@link StepFile}. The arguments that the line omits are chosen when the step runs.
 *
 * @param line the line number, from 1
 * @param arguments the given values, by the argument's name
 * @param expected the given result, or null
 */
record WrittenStep(
        int line,
        OpKind kind,
        Map<String, Word> arguments,
        @Nullable Result expected) {
    /** The arguments that have no obvious value. */
    private static final Set<String> REQUIRED = Set.of("tag", "data", "advice");

    /** Parses the words after the operation's name. */
    static WrittenStep parse(int line, Word name, Words words) throws CexException {
        OpKind kind = StepReader.kind(name);
        List<String> keys = kind.args().stream().map(OpKind.Arg::name).toList();
        Map<String, Word> arguments = new HashMap<>();
        Word word = words.next();
        while (!word.isEnd() && !word.is("=")) {
            word.assignTo(arguments, word.text().startsWith(Raced.ARGUMENT + "=") ? List.of(Raced.ARGUMENT) : keys);
            word = words.next();
        }
        for (String key : keys) {
            boolean required = REQUIRED.contains(key) || (key.equals("prot") && name.is("mprotect"));
            if (required && !arguments.containsKey(key)) {
                throw word.unexpected(key + "=");
            }
        }
        return new WrittenStep(line, kind, arguments, word.isEnd() ? null : StepReader.result(words.phrase()));
    }
}
