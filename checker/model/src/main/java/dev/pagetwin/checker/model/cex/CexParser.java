package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.harm.StoreHistory;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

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
 * <p>{@code diverge} gives the first step after which the implementation is wrong, and the differences from the
 * specification. The optional {@code harm} says what a program would notice, and the optional {@code why} gives the
 * cause.
 */
public final class CexParser {
    /** The groups are the step, the violated property, and a sentence. */
    private static final Pattern HARM = Pattern.compile("step ([0-9]+), ([A-Z][A-Za-z0-9]*): (.+)");

    private final LineCursor lines;
    private final CexFieldReader fields;

    private record PresetAndBounds(String preset, Bounds bounds) {}

    /**
     * {@code failingStep} counts from 1. {@code impact} is null without a {@code harm} field, and {@code why} may be
     * empty.
     */
    private record Footer(
            int failingStep,
            List<Difference> differences,
            @Nullable Impact impact,
            String why) {}

    private CexParser(LineCursor lines) {
        this.lines = lines;
        this.fields = new CexFieldReader(lines);
    }

    static Counterexample parse(LineCursor lines) throws CexException {
        return new CexParser(lines).readFile();
    }

    private Counterexample readFile() throws CexException {
        readVersion();

        String id = fields.readName("id", /* expected= */ "an id");
        String title = fields.readFreeText("title", /* expected= */ "a title");
        String design = fields.readDesignName("design");
        String bug = fields.readName("bug", /* expected= */ "the id of a bug, or none");
        PresetAndBounds machine = readBoundsAndProfile();
        Compare compare = fields.readChoice("compare", Compare.values(), ValueText::text);
        FailureClass verdict = fields.readChoice("verdict", FailureClass.values(), FailureClass::verdict);
        List<String> brokenProperties = readBrokenProperties();
        Minimal minimal = readMinimal();
        String source = fields.readFreeText("source", /* expected= */ "a source");
        readSeparator();

        CexStepReader stepReader = new CexStepReader(machine.bounds());
        List<String> description = stepReader.readDescription(lines);
        List<Step> steps = stepReader.readSteps(lines);

        Footer footer = readFooter(steps);
        readSeparator();
        lines.requireEndOfFile();
        return new Counterexample(
                id,
                title,
                design,
                bug.equals("none") ? null : bug,
                machine.preset(),
                machine.bounds(),
                compare,
                minimal,
                source,
                description,
                steps.subList(0, footer.failingStep()),
                new Divergence(verdict, footer.failingStep(), footer.differences(), brokenProperties),
                footer.impact(),
                footer.why());
    }

    /** Text after the version is a comment. */
    private void readVersion() throws CexException {
        String expected = "'cex " + CexPrinter.VERSION + "', as a counterexample begins";
        WordCursor words = lines.next(expected).words();
        Word firstWord = words.next();
        boolean isIndented = firstWord.offset() > 0;
        if (!firstWord.is("cex") || isIndented) {
            throw firstWord.unexpected(expected);
        }
        Word version = words.next();
        if (!version.is(String.valueOf(CexPrinter.VERSION))) {
            String supported = "version " + CexPrinter.VERSION + ", which this tool reads";
            throw version.isEndOfLine()
                    ? version.unexpected(supported)
                    : version.unexpected("version " + version.quoted(), supported);
        }
    }

    private PresetAndBounds readBoundsAndProfile() throws CexException {
        WordCursor words = fields.read("bounds");
        Word presetWord = words.next();
        String preset = CexFieldReader.parsePresetName(presetWord);
        BoundsReader.Sizes sizes = BoundsReader.readSizes(words);
        List<Region> regions = BoundsReader.readRegions(words, sizes);
        Profile profile = ProfileReader.read(fields.read("profile"));
        Bounds bounds = sizes.toBounds(profile).withRegions(regions);
        BoundsReader.requireStorageForScrub(bounds, presetWord);
        return new PresetAndBounds(preset, bounds);
    }

    private List<String> readBrokenProperties() throws CexException {
        WordCursor words = fields.read("breaks");
        Word word = words.next();
        if (word.is("none")) {
            words.requireEndOfLine();
            return List.of();
        }
        List<String> broken = new ArrayList<>();
        while (word.text().endsWith(",")) {
            addProperty(word, word.text().substring(0, word.text().length() - 1), broken);
            word = words.next();
        }
        addProperty(word, word.text(), broken);
        words.requireEndOfLine();
        CexFieldReader.requireFitsOnLine(word, String.join(", ", broken).length());
        return broken;
    }

    private static void addProperty(Word word, String name, List<String> broken) throws CexException {
        if (!CexTextRules.isPropertyName(name)) {
            throw word.unexpected("the name of a property" + (broken.isEmpty() ? ", or none" : ""));
        }
        if (broken.contains(name)) {
            throw word.unexpected("a second " + name, "another property");
        }
        broken.add(name);
    }

    private Minimal readMinimal() throws CexException {
        Word phrase = fields.read("minimal").restAsPhrase();
        Minimal minimal = Minimal.parse(phrase.text());
        if (minimal == null) {
            throw phrase.unexpected("such as '9 of 41 steps, no step can be dropped' or '9 steps, shortest possible'");
        }
        return minimal;
    }

    private void readSeparator() throws CexException {
        Line line = lines.next(CexPrinter.SECTION_SEPARATOR);
        if (!line.text().equals(CexPrinter.SECTION_SEPARATOR)) {
            throw line.words().rest().unexpected(CexPrinter.SECTION_SEPARATOR);
        }
    }

    private Footer readFooter(List<Step> steps) throws CexException {
        int failingStep = readFailingStep(steps.size());
        List<Difference> differences = readDifferences();
        Impact impact = null;
        if (fields.isNext("harm")) {
            List<Step> stepsAfterFailure = steps.subList(failingStep, steps.size());
            impact = new Impact(stepsAfterFailure, readHarm(steps.size()));
        }
        boolean hasWhy = !lines.nextStartsWith(CexPrinter.SECTION_SEPARATOR);
        String why = hasWhy ? fields.readFreeText("why", /* expected= */ "the root cause in a sentence") : "";
        return new Footer(failingStep, differences, impact, why);
    }

    /** The failing step must be the last, unless there is a {@code harm} field, to which the later steps lead. */
    private int readFailingStep(int lastStep) throws CexException {
        WordCursor words = fields.read("diverge");
        Word step = words.next();
        if (!step.is("step")) {
            throw step.unexpected("step " + lastStep);
        }
        Word number = words.next();
        int failingStep = lastStep;
        if (lines.hasField("harm")) {
            failingStep = number.parseNumber(1, lastStep);
        } else if (!number.is(String.valueOf(lastStep))) {
            throw number.unexpected(lastStep + ", the last step");
        }
        words.requireEndOfLine();
        return failingStep;
    }

    private Harm readHarm(int lastStep) throws CexException {
        Word phrase = fields.read("harm").restAsPhrase();
        Matcher parts = HARM.matcher(phrase.text());
        boolean namesLastStep = parts.matches() && String.valueOf(lastStep).equals(parts.group(1));
        boolean isValid = namesLastStep
                && CexTextRules.isFreeText(String.valueOf(parts.group(3)), CexLimits.MAX_DESCRIPTION_LENGTH);
        if (!isValid) {
            throw phrase.unexpected(
                    "such as 'step " + lastStep + ", NoLostTags: the tags that A stored at v0 are lost'");
        }
        CexFieldReader.requireFitsOnLine(phrase, CexTextRules.length(phrase.text()));
        String property = String.valueOf(parts.group(2));
        String sentence = String.valueOf(parts.group(3));
        return HarmReader.read(property, sentence);
    }

    /**
     * Parses the indented lines of a counterexample that list how the implementation differs from the specification.
     * Each has three columns, separated by two or more spaces: the place in the state, and the value on each side.
     *
     * <pre>
     *   mm A / vma v0 / mte   spec yes   impl no
     * </pre>
     */
    private List<Difference> readDifferences() throws CexException {
        List<Difference> differences = new ArrayList<>();
        while (lines.nextStartsWith(" ")) {
            differences.add(parseDifference(lines.next("a difference")));
        }
        return differences;
    }

    private static Difference parseDifference(Line line) throws CexException {
        List<Word> columns = line.columns();
        String path = parseColumn(columns.get(0), "a place", CexLimits.MAX_PATH_LENGTH);
        String spec = parseLabelledValue(columns, 1, "spec", line);
        String impl = parseLabelledValue(columns, 2, "impl", line);
        if (columns.size() > 3) {
            throw columns.get(3).unexpected("the end of the line");
        }
        return new Difference(path, spec, impl);
    }

    private static String parseLabelledValue(List<Word> columns, int index, String side, Line line)
            throws CexException {
        Word word = index < columns.size() ? columns.get(index) : line.endOfLine();
        if (!word.text().startsWith(side + " ")) {
            throw word.unexpected("two spaces, " + side + " and a value");
        }
        return parseColumn(word.suffixFrom(side.length() + 1), "a value", CexLimits.MAX_DIFFERENCE_VALUE_LENGTH);
    }

    private static String parseColumn(Word word, String expected, int longest) throws CexException {
        if (!CexTextRules.isAscii(word.text())) {
            throw word.unexpected(expected + " in ASCII");
        }
        if (word.text().length() > longest) {
            throw word.unexpected(word.text().length() + " characters", "at most " + longest);
        }
        return word.text();
    }

    /** Turns the sentence in a {@code harm} field back into the {@link Harm} that wrote it. */
    public static final class HarmReader {
        /** The groups are the process, what it reads, and the virtual page. */
        private static final Pattern WRONG_READ =
                Pattern.compile("([A-Z]) reads wrong (tags|data) at v(0|[1-9][0-9]{0,3})");

        private static final Pattern PROCESS = Pattern.compile("\\b[A-Z]\\b");

        private HarmReader() {}

        public static Harm read(String property, String words) {
            Matcher read = WRONG_READ.matcher(words);
            int page = read.matches() ? Integer.parseInt(String.valueOf(read.group(3))) : Va.MAX;
            if (page < Va.MAX) {
                StoreHistory.Kind kind = "tags".equals(read.group(2)) ? StoreHistory.Kind.TAGS : StoreHistory.Kind.DATA;

                return new Harm.WrongRead(property, kind, process(words.charAt(0)), Va.of(page));
            }
            if (words.startsWith(Harm.LeakedTags.PREFIX)) {
                return new Harm.LeakedTags(property, words.substring(Harm.LeakedTags.PREFIX.length()));
            }
            return readEvent(property, words);
        }

        private static Harm readEvent(String property, String words) {
            String[] eventAndConsequence = words.split(Harm.Event.CONSEQUENCE_SEPARATOR, 2);
            String event = eventAndConsequence[0];
            String consequence = eventAndConsequence.length == 1 ? "" : eventAndConsequence[1];
            Matcher letter = PROCESS.matcher(event);
            if (!letter.find()) {
                return new Harm.Event(property, event, null, "", consequence);
            }
            MmId process = process(event.charAt(letter.start()));
            return new Harm.Event(
                    property, event.substring(0, letter.start()), process, event.substring(letter.end()), consequence);
        }

        private static MmId process(char letter) {
            return MmId.of(letter - 'A');
        }
    }
}
