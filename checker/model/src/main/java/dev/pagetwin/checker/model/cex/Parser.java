package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.Counterexample.End;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.harm.Harm;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a counterexample file. The parser is strict, except for the spacing between columns. A file has a header, the
 * steps and a footer, each ended by {@code ---}:
 *
 * <pre>
 * cex 2
 * id       mprotect-drops-mte
 * title    mprotect without PROT_MTE clears VM_MTE
 * design   mte
 * bug      mprotect-drops-mte
 * bounds   small-mix mms=2 vas=2 pages=3 slots=2 granules=2 tags=3 data=2
 * profile  save=writeback slotcache=on device=sync
 * compare  state
 * verdict  diverges
 * breaks   VmasChangeAsRequested
 * minimal  2 of 12 steps, shortest possible
 * source   seed 1
 * ---
 * # A maps v0 with PROT_MTE, then calls mprotect without it.
 * 1   mmap       mm=A va=v0 len=1 prot=rw mte=yes    = ok
 * 2   mprotect   mm=A va=v0 len=1 prot=rw mte=no     = ok
 * ---
 * diverge  step 2
 *   mm A / vma v0 / mte   spec yes   impl no
 * harm     step 2, Agreement: accesses by A to v0 are no longer tag-checked
 * why      mprotect must preserve VM_MTE.
 * ---
 * </pre>
 *
 * <p>{@link Counterexample} says what the fields mean. {@code harm} and {@code why} are optional. {@link Printer}
 * writes the format.
 *
 * <p>The parser reads through three cursors. {@link Lines} moves through the lines, {@link Fields} through the fields
 * in their fixed order, and {@link Words} through the words of one field. On each cursor, {@code next()} takes the next
 * item. {@code end()} throws if anything is left. {@code word.unexpected(expected)} makes an error at that word, which
 * says what was found and what was expected.
 */
public final class Parser {
    /** Matches the {@code harm} field. The groups are the step, the violated property, and a sentence. */
    private static final Pattern HARM = Pattern.compile("step ([0-9]+), ([A-Z][A-Za-z0-9]*): (.+)");

    private final Lines lines;
    private final Fields fields;

    private Parser(Lines lines) {
        this.lines = lines;
        this.fields = new Fields(lines);
    }

    static Counterexample parse(Lines lines) throws CexException {
        return new Parser(lines).readFile();
    }

    private Counterexample readFile() throws CexException {
        readVersion();

        // The header. Each call of a method of "fields" reads the next field. The string argument describes the
        // expected value, for an error message.
        String id = fields.name("an id");
        String title = fields.text("a title");
        String design = fields.design();
        String bug = fields.name("the id of a bug, or none");
        // The field "bounds" has the preset and the sizes. The field "profile" follows it.
        Words words = fields.next();
        Word presetWord = words.next();
        String preset = Fields.preset(presetWord);
        BoundsReader.Sizes sizes = BoundsReader.sizes(words);
        List<Region> regions = BoundsReader.regions(words, sizes);
        Bounds bounds = sizes.toBounds(BoundsReader.profile(fields.next())).withRegions(regions);
        BoundsReader.requireStorageForScrub(bounds, presetWord);
        // The fields "compare" and "verdict". choice() reads one of the given values, each spelled by the function.
        Compare compare = fields.choice(Compare.values(), ValueText::text);
        FailureClass failure = fields.choice(FailureClass.values(), FailureClass::verdict);
        List<String> broken = readBrokenProperties();
        Minimal minimal = readMinimal();
        String source = fields.text("a source");
        readSeparator();

        // The steps.
        StepReader reader = new StepReader(bounds);
        List<String> description = reader.description(lines);
        List<Step> steps = reader.steps(lines);

        // The footer. Any steps after the failing step lead to the harm that user space sees.
        int failingStep = readFailingStep(steps.size());
        List<Difference> differences = DifferenceReader.differences(lines);
        // isThere() tests whether the file has the next field, which here is the optional "harm".
        boolean hasHarm = fields.isThere();
        End end = hasHarm ? new End(steps.subList(failingStep, steps.size()), readHarm(steps.size())) : null;
        boolean isAtSeparator = lines.at(Printer.RULE);
        // Printer.RULE is the separator "---". If it comes now, the optional field "why" is absent.
        String why = isAtSeparator ? "" : fields.text("the root cause in a sentence");
        readSeparator();
        lines.end();
        return new Counterexample(
                id,
                title,
                design,
                bug.equals("none") ? null : bug,
                preset,
                bounds,
                compare,
                minimal,
                source,
                description,
                steps.subList(0, failingStep),
                new Divergence(failure, failingStep, differences, broken),
                end,
                why);
    }

    /** Reads the first line. Text after the version is a comment. */
    private void readVersion() throws CexException {
        String expected = "'cex " + Printer.VERSION + "', as a counterexample begins";
        Words words = lines.next(expected).words();
        Word head = words.next();
        boolean isIndented = head.at() > 0;
        if (!head.is("cex") || isIndented) {
            throw head.unexpected(expected);
        }
        Word version = words.next();
        if (!version.is(String.valueOf(Printer.VERSION))) {
            String newest = "version " + Printer.VERSION + ", which this tool reads";
            // isEnd() means that the line has ended, so that the version is missing.
            throw version.isEnd()
                    ? version.unexpected(newest)
                    : version.unexpected("version " + version.found(), newest);
        }
    }

    /** Reads the {@code breaks} field: "none", or the names of the violated properties, separated by commas. */
    private List<String> readBrokenProperties() throws CexException {
        Words words = fields.next();
        Word word = words.next();
        if (word.is("none")) {
            words.end();
            return List.of();
        }
        List<String> broken = new ArrayList<>();
        // Each name but the last ends with a comma.
        while (word.text().endsWith(",")) {
            addProperty(word, word.text().substring(0, word.text().length() - 1), broken);
            word = words.next();
        }
        addProperty(word, word.text(), broken);
        words.end();
        // Refuse a list that is too long for one line.
        Fields.bounded(word, String.join(", ", broken).length());
        return broken;
    }

    /** Adds a name to {@code broken}, unless it is malformed or repeated. An error points at {@code word}. */
    private static void addProperty(Word word, String name, List<String> broken) throws CexException {
        if (!Texts.isProperty(name)) {
            throw word.unexpected("the name of a property" + (broken.isEmpty() ? ", or none" : ""));
        }
        if (broken.contains(name)) {
            throw word.unexpected("a second " + name, "another property");
        }
        broken.add(name);
    }

    /** Reads the {@code minimal} field. Its <i>phrase</i> is the whole value, with all its words. */
    private Minimal readMinimal() throws CexException {
        Word phrase = fields.next().phrase();
        Minimal minimal = Minimal.parse(phrase.text());
        if (minimal == null) {
            throw phrase.unexpected("such as '9 of 41 steps, no step can be dropped' or '9 steps, shortest possible'");
        }
        return minimal;
    }

    private void readSeparator() throws CexException {
        Line line = lines.next(Printer.RULE);
        if (!line.text().equals(Printer.RULE)) {
            throw line.words().rest().unexpected(Printer.RULE);
        }
    }

    /**
     * Reads the {@code diverge} field, and returns the number of the failing step. Without a {@code harm} field, that
     * must be the last step. With a {@code harm} field it may be any step, and the steps after it lead to the harm.
     */
    private int readFailingStep(int steps) throws CexException {
        Words words = fields.next();
        Word step = words.next();
        if (!step.is("step")) {
            throw step.unexpected("step " + steps);
        }
        Word number = words.next();
        boolean hasHarm = lines.hasField("harm");
        // number() parses the word, and checks that it lies in the range.
        int failingStep = hasHarm ? number.number(1, steps) : steps;
        if (!number.is(String.valueOf(failingStep))) {
            throw number.unexpected(failingStep + ", the last step");
        }
        words.end();
        return failingStep;
    }

    /** Reads the {@code harm} field, which must name the last step. */
    private Harm readHarm(int lastStep) throws CexException {
        Word phrase = fields.next().phrase();
        Matcher parts = HARM.matcher(phrase.text());
        if (!parts.matches()
                || !String.valueOf(lastStep).equals(parts.group(1))
                || !Texts.isText(String.valueOf(parts.group(3)), Texts.DESCRIPTION)) {
            throw phrase.unexpected(
                    "such as 'step " + lastStep + ", NoLostTags: the tags that A stored at v0 are lost'");
        }
        // Refuse a value that is too long for one line.
        Fields.bounded(phrase, Texts.length(phrase.text()));
        return HarmReader.read(String.valueOf(parts.group(2)), String.valueOf(parts.group(3)));
    }
}
