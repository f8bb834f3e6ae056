package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.text.Suggestion;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexStepReader;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.vma.Mprotect;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One step of a {@link StepFile}, such as {@code stg va=v0 tag=1 = ok}. Lines count from 1, and {@code expected} may be
 * null.
 */
record WrittenStep(
        int line,
        OpKind kind,
        Map<String, Word> arguments,
        @Nullable Result expected) implements WrittenLine {
    /** Older files wrote {@code fork.begin} for {@code fork}, which gets a helpful error. */
    private static final String OLD_SUFFIX = ".begin";

    /** The arguments that a line may not omit, because they have no obvious default. */
    private static final Set<String> REQUIRED = Set.of("tag", "data", "advice");

    static WrittenStep parse(int line, Word name, WordCursor words) throws CexException {
        OpKind kind = kind(name);
        List<String> keys = kind.args().stream().map(OpKind.Arg::name).toList();
        Map<String, Word> arguments = new HashMap<>();
        Word word = words.next();
        while (!word.isEndOfLine() && !word.is("=")) {
            boolean isRace = word.text().startsWith(Raced.ARGUMENT + "=");
            word.parseKeyValueInto(arguments, isRace ? List.of(Raced.ARGUMENT) : keys);
            word = words.next();
        }
        for (String key : keys) {
            if (isRequired(kind, key) && !arguments.containsKey(key)) {
                throw word.unexpected(key + "="); // reports that "key=" was expected here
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

    /** For a bulk step, the specification cannot tell in advance which values would work, so all are required. */
    private static boolean isRequired(OpKind kind, String key) {
        return REQUIRED.contains(key) || (key.equals("prot") && kind.type() == Mprotect.class) || isBulk(kind);
    }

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
            return CexStepReader.parseOpKind(name);
        } catch (CexException unknown) {
            List<String> words =
                    new ArrayList<>(Ops.KINDS.stream().map(OpKind::name).toList());
            words.add(FinishKeyword.WORD);
            words.addAll(new TreeSet<>(StepSettings.KEYWORDS));
            String closest = Suggestion.closestName(name.text(), words);
            if (closest != null && Ops.named(closest) == null) {
                String expected = closest.equals(FinishKeyword.WORD) ? "an operation" : "a setting";
                throw name.unexpected(expected + ": " + closest + "?");
            }
            throw name.mistake(unknown.problem()
                    + " (each line is one step of pagetwin list ops; a whole call belongs in a litmus test)");
        }
    }

    /** The values a to f may also be written as 10 to 15. */
    private static Result result(Word phrase) throws CexException {
        if (phrase.text().matches("1[0-5]")) {
            return new Result.Value(Integer.parseInt(phrase.text()));
        }
        return CexStepReader.parseResult(phrase);
    }
}
