package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.text.Suggestion;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses the middle section of a counterexample file: the description, then the steps. A step has its number, the
 * operation, its arguments in a fixed order, and the specification's result:
 *
 * <pre>
 * # A maps v0 with PROT_MTE.
 * 1   mmap   mm=A va=v0 len=1 prot=rw mte=yes   = ok
 * </pre>
 */
public final class CexStepReader {
    private static final List<String> OPERATION_NAMES =
            Ops.KINDS.stream().map(OpKind::name).toList();

    private static final Map<String, Result> RESULTS = resultsByText();

    private final Bounds bounds;

    private final Map<OpKind.Arg, ArgumentValues> legalValuesByArg = new HashMap<>();

    CexStepReader(Bounds bounds) {
        this.bounds = bounds;
    }

    List<String> readDescription(LineCursor lines) throws CexException {
        List<String> description = new ArrayList<>();
        do {
            Word text = readDescriptionLine(lines);
            if (description.isEmpty() && text.text().isBlank()) {
                throw text.unexpected("a description");
            }
            int length = CexTextRules.length(text.text());
            if (length > CexLimits.MAX_DESCRIPTION_LENGTH) {
                String found = "a description of " + length + " characters";
                throw text.unexpected(found, /* expected= */ "at most " + CexLimits.MAX_DESCRIPTION_LENGTH);
            }
            description.add(text.text());
        } while (lines.nextStartsWith("#"));
        return description;
    }

    /** Returns the text after "# " as one word, so that an error can point at it. */
    private static Word readDescriptionLine(LineCursor lines) throws CexException {
        Line line = lines.next("a description");
        if (!line.text().startsWith("#")) {
            throw line.words().next().unexpected("a description: '# ' and a sentence");
        }
        int textStart = line.text().startsWith("# ") ? 2 : 1;
        return new Word(line, textStart, line.text().substring(textStart));
    }

    List<Step> readSteps(LineCursor lines) throws CexException {
        List<Step> steps = new ArrayList<>();
        while (true) {
            Line line = lines.next("step " + (steps.size() + 1) + " or " + CexPrinter.SECTION_SEPARATOR);
            if (line.text().equals(CexPrinter.SECTION_SEPARATOR) && !steps.isEmpty()) {
                return steps;
            }
            steps.add(parseStepOfAnyVersion(line, steps));
        }
    }

    private Step parseStepOfAnyVersion(Line line, List<Step> earlierSteps) throws CexException {
        Line converted = OldSteps.inCurrentSyntax(line);
        Step step = parseStep(converted, earlierSteps.size() + 1);
        if (converted.equals(line)) {
            return step;
        }
        // The old syntax said at which page of a folio the saving of tags fails. The new syntax says at which
        // allocation, and only tagged pages allocate. The earlier steps tell which pages are tagged.
        List<Op> earlierOps = earlierSteps.stream().map(Step::op).toList();
        return new Step(OldSteps.withAllocationNumberCorrected(step.op(), bounds, earlierOps), step.result());
    }

    private Step parseStep(Line line, int stepNumber) throws CexException {
        WordCursor words = line.words();
        Word number = words.next();
        // After the first step, the section may also end.
        String expected = stepNumber == 1 ? "step 1" : "step " + stepNumber + " or " + CexPrinter.SECTION_SEPARATOR;
        boolean isIndented = number.offset() > 0;
        if (isIndented) {
            throw line.error(0, "a space", expected);
        }
        if (!number.is(String.valueOf(stepNumber))) {
            throw number.unexpected(expected);
        }
        if (stepNumber > CexLimits.MAX_STEPS) {
            throw number.unexpected("at most " + CexLimits.MAX_STEPS + " steps");
        }
        Op op = readOp(words);
        Word equals = words.next();
        if (!equals.is("=")) {
            throw equals.unexpected("= and the result");
        }
        return new Step(op, parseResult(words.restAsPhrase()));
    }

    private Op readOp(WordCursor words) throws CexException {
        OpKind kind = parseOpKind(words.next());
        List<String> keys = kind.args().stream().map(OpKind.Arg::name).toList();
        List<@Nullable Object> values = new ArrayList<>();
        for (int index = 0; index < keys.size(); index++) {
            OpKind.Arg arg = kind.args().get(index);
            boolean isRequired = arg.defaultValue() == null;
            if (isRequired || words.nextHasKey(arg.name())) {
                Word value = words.nextValue(keys, index);
                values.add(legalValuesOf(arg).read(value));
            } else {
                values.add(arg.defaultValue());
            }
        }
        Op op = kind.make(values);
        // An optional last argument, race=, says what a second CPU does in the middle of this step.
        if (!words.nextHasKey(Raced.ARGUMENT)) {
            return op;
        }
        Word race = words.nextValue(List.of(Raced.ARGUMENT), /* index= */ 0);
        return new Raced(op, RaceReader.read(race, bounds));
    }

    /** @throws CexException if the word names no operation */
    public static OpKind parseOpKind(Word name) throws CexException {
        OpKind kind = Ops.named(name.text());
        if (kind == null) {
            String suggestion = name.isEndOfLine() ? null : Suggestion.closestName(name.text(), OPERATION_NAMES);
            if (suggestion == null) {
                throw name.unexpected("an operation, such as " + OPERATION_NAMES.get(0));
            }
            throw name.unexpected("an operation: " + suggestion + "?");
        }
        return kind;
    }

    /** @throws CexException if the text is not a result, such as {@code ok} */
    public static Result parseResult(Word phrase) throws CexException {
        Result result = RESULTS.get(phrase.text());
        if (result == null) {
            throw phrase.unexpected("a result: ok, a hexadecimal digit, failed ERRNO or rejected reason");
        }
        return result;
    }

    private static Map<String, Result> resultsByText() {
        List<Result> results = new ArrayList<>(List.of(Result.OK));
        // A value is a single hexadecimal digit.
        for (int value = 0; value <= 0xf; value++) {
            results.add(new Result.Value(value));
        }
        for (Errno errno : Errno.values()) {
            results.add(new Result.Failed(errno));
        }
        for (Rejection reason : Rejection.values()) {
            results.add(new Result.Rejected(reason));
        }
        Map<String, Result> byText = new HashMap<>();
        results.forEach(result -> byText.put(result.text(), result));
        return byText;
    }

    /** Whether these steps could be printed and parsed again. */
    static boolean canBeReadBack(Bounds bounds, List<Step> steps) {
        CexStepReader reader = new CexStepReader(bounds);
        return steps.stream()
                .allMatch(step -> RESULTS.containsKey(step.result().text()) && reader.isWithinBounds(step.op()));
    }

    private boolean isWithinBounds(Op op) {
        return Ops.kindOf(op).args().stream().allMatch(arg -> legalValuesOf(arg).isLegal(arg.of(op)));
    }

    private ArgumentValues legalValuesOf(OpKind.Arg arg) {
        return legalValuesByArg.computeIfAbsent(arg, key -> new ArgumentValues(key, bounds));
    }
}
