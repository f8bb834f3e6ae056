package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.StepReader;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.vma.Mprotect;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One step of a {@link StepFile}. The arguments that the line omits are chosen when the step runs.
 *
 * @param line the line number, from 1
 * @param arguments the given values, by the argument's name
 * @param expected the given result, or null
 */
record WrittenStep(
        int line,
        OpKind kind,
        Map<String, Word> arguments,
        @Nullable Result expected) implements WrittenLine {
    /** Until version 4, a call's name alone was the whole call, and this suffix asked for its first step. */
    private static final String OLD_SUFFIX = ".begin";

    /** The arguments that have no obvious value. */
    private static final Set<String> REQUIRED = Set.of("tag", "data", "advice");

    /** Parses the words after the operation's name. */
    static WrittenStep parse(int line, Word name, WordCursor words) throws CexException {
        OpKind kind = kind(name);
        List<String> keys = kind.args().stream().map(OpKind.Arg::name).toList();
        Map<String, Word> arguments = new HashMap<>();
        Word word = words.next();
        while (!word.isEndOfLine() && !word.is("=")) {
            // Any step may have a race, which is not among the operation's own arguments.
            boolean isRace = word.text().startsWith(Raced.ARGUMENT + "=");
            word.assignTo(arguments, isRace ? List.of(Raced.ARGUMENT) : keys);
            word = words.next();
        }
        for (String key : keys) {
            if (isRequired(kind, key) && !arguments.containsKey(key)) {
                throw word.unexpected(key + "=");
            }
        }
        // The new length of an mremap, size=, defaults to its old length, len=.
        Word length = arguments.get("len");
        if (length != null && keys.contains("size")) {
            arguments.putIfAbsent("size", length);
        }
        Result expected = word.isEndOfLine() ? null : result(words.restAsPhrase());
        return new WrittenStep(line, kind, arguments, expected);
    }

    /** Whether a line must give this argument. A bulk step needs all: its guard cannot tell which values would do. */
    private static boolean isRequired(OpKind kind, String key) {
        return REQUIRED.contains(key) || (key.equals("prot") && kind.type() == Mprotect.class) || isBulk(kind);
    }

    /** Whether the operation is a {@link Bulk} step, which stands for many single steps. */
    static boolean isBulk(OpKind kind) {
        return Bulk.class.isAssignableFrom(kind.type());
    }

    private static OpKind kind(Word name) throws CexException {
        if (name.text().endsWith(OLD_SUFFIX)) {
            String step = name.text().substring(0, name.text().length() - OLD_SUFFIX.length());
            throw name.mistake("write '" + step + "' for " + name.text() + "; each line is one step, and '"
                    + FinishKeyword.WORD + "' completes the calls in progress");
        }
        try {
            return StepReader.parseOpKind(name);
        } catch (CexException unknown) {
            throw name.mistake(unknown.problem()
                    + " (each line is one step of pagetwin list ops; a whole call belongs in a litmus test)");
        }
    }

    /** Parses the expected result. Values from 10 to 15 may be written in decimal too, as in a litmus test. */
    private static Result result(Word phrase) throws CexException {
        if (phrase.text().matches("1[0-5]")) {
            return new Result.Value(Integer.parseInt(phrase.text()));
        }
        return StepReader.parseResult(phrase);
    }
}
