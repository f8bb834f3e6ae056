package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.tagstorage.InvalidRegion;
import dev.pagetwin.checker.model.cex.Counterexample.End;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.harm.Harm;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import dev.pagetwin.spec.tagstorage.RegionText;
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
 */
public final class Parser {
    /** The keys of the {@code bounds} field, in the order in which they must come. Those after "data" are optional. */
    public static final List<String> SIZES = List.of(
            "mms",
            "vas",
            "pages",
            "slots",
            "granules",
            "tags",
            "data",
            "offsets",
            "order",
            "devices",
            "cont",
            "ratio",
            "regions");

    private static final int MAX_GRANULES = 4096;

    /** The most values that a tag, or a page's data, can have. */
    private static final int MAX_VALUES = 16;

    private static final int MAX_CONT_PTES = 1024;

    private static final int MAX_OFFSETS = 1024;

    /** The keys of the {@code profile} field, in the order in which they must come. The last three are optional. */
    public static final List<String> PROFILE = List.of("save", "slotcache", "device", "scrub", "claim", "cpu");

    /** The values that {@code claim=} may have. The default is written by leaving the key out. */
    private static final Claim[] NON_DEFAULT_CLAIMS = {Claim.WHEN_TAGGED, Claim.ALWAYS};
    private static final int MAX_RATIO = 64;

    /** Matches the {@code harm} field. The groups are the step, the violated property, and a sentence. */
    private static final Pattern HARM = Pattern.compile("step ([0-9]+), ([A-Z][A-Za-z0-9]*): (.+)");

    /** The numbers of a {@code bounds} field. The components are those of {@link Bounds}. */
    private record Sizes(int mms, int vas, int pages, int slots, int granules, int tags, int data, int offsets, int order, int devices, int cont) {
        Bounds toBounds(Profile profile) {
            return new Bounds(mms, vas, pages, slots, granules, tags, data, profile)
                    .withOffsets(offsets)
                    .withOrder(order)
                    .withDevices(devices)
                    .withCont(cont);
        }
    }

    private final Lines lines;
    private final Fields fields;

    private Parser(Lines lines) {
        this.lines = lines;
        this.fields = new Fields(lines);
    }

    static Counterexample parse(Lines lines) throws CexException {
        return new Parser(lines).file();
    }

    private Counterexample file() throws CexException {
        readVersion();
        String id = fields.name("an id");
        String title = fields.text("a title");
        String design = fields.design();
        String bug = fields.name("the id of a bug, or none");
        Words words = fields.next();
        Word presetWord = words.next();
        String preset = Fields.preset(presetWord);
        Sizes sizes = sizes(words);
        List<Region> regions = regions(words, sizes);
        Bounds bounds = sizes.toBounds(profile(fields.next())).withRegions(regions);
        requireStorageForScrub(bounds, presetWord);
        Compare compare = fields.choice(Compare.values(), ValueText::text);
        FailureClass failure = fields.choice(FailureClass.values(), FailureClass::verdict);
        List<String> broken = readBrokenProperties();
        Minimal minimal = minimal();
        String source = fields.text("a source");
        readSeparator();
        StepReader reader = new StepReader(bounds);
        List<String> description = reader.description(lines);
        List<Step> steps = reader.steps(lines);
        int failingStep = readFailingStep(steps.size());
        var differences = DifferenceReader.differences(lines);
        End end = fields.isThere() ? new End(steps.subList(failingStep, steps.size()), harm(steps.size())) : null;
        String why = lines.at(Printer.RULE) ? "" : fields.text("the root cause in a sentence");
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
        if (!head.is("cex") || head.at() > 0) {
            throw head.unexpected(expected);
        }
        Word version = words.next();
        if (!version.is(String.valueOf(Printer.VERSION))) {
            String newest = "version " + Printer.VERSION + ", which this tool reads";
            throw version.isEnd()
                    ? version.unexpected(newest)
                    : version.unexpected("version " + version.found(), newest);
        }
    }

    private static Sizes sizes(Words words) throws CexException {
        int mms = sizeValue(words, "mms").number(1, Bounds.MAX_MMS);
        int vas = sizeValue(words, "vas").number(1, Va.MAX);
        int pages = sizeValue(words, "pages").number(1, Pfn.MAX);
        int slots = sizeValue(words, "slots").number(1, SlotId.MAX);
        int granules = sizeValue(words, "granules").number(1, MAX_GRANULES);
        int tags = sizeValue(words, "tags").number(1, MAX_VALUES);
        int data = sizeValue(words, "data").number(1, MAX_VALUES);
        int offsets = words.hasKey("offsets") ? sizeValue(words, "offsets").number(1, MAX_OFFSETS) : 0;
        int order = words.hasKey("order") ? sizeValue(words, "order").number(1, maxOrder(pages)) : 0;
        int devices = words.hasKey("devices") ? devices(sizeValue(words, "devices"), slots, order) : 1;
        int cont = words.hasKey("cont") ? cont(sizeValue(words, "cont")) : 0;
        return new Sizes(mms, vas, pages, slots, granules, tags, data, offsets, order, devices, cont);
    }

    /** Reads the next word of a {@code bounds} field, which must be {@code key=value}, and returns the value. */
    private static Word sizeValue(Words words, String key) throws CexException {
        return words.value(SIZES, SIZES.indexOf(key));
    }

    /** Reads the next word of a {@code profile} field, which must be {@code key=value}, and returns the value. */
    private static Word profileValue(Words words, String key) throws CexException {
        return words.value(PROFILE, PROFILE.indexOf(key));
    }

    /** Slots are divided evenly between swap devices, and a folio's slots lie on one device. */
    private static int devices(Word word, int slots, int order) throws CexException {
        int devices = word.number(2, Math.min(slots, Bounds.MAX_DEVICES));
        if (slots % (devices << order) != 0) {
            throw word.unexpected("a number of swap devices that divides " + slots + " slots evenly");
        }
        return devices;
    }

    private static int cont(Word word) throws CexException {
        int cont = word.number(1, MAX_CONT_PTES);
        if (Integer.bitCount(cont) != 1) {
            throw word.unexpected("a power of two");
        }
        return cont;
    }

    /** The highest order of a folio that fits into so many page frames. */
    private static int maxOrder(int pages) {
        int log2OfPages = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(pages);
        return Math.min(Bounds.MAX_ORDER, log2OfPages);
    }

    /**
     * Parses the sizes and regions of a bounds line.
     *
     * @throws CexException if one is malformed, or they contradict each other
     */
    public static Bounds bounds(Words words, Profile profile) throws CexException {
        Sizes sizes = sizes(words);
        return sizes.toBounds(profile).withRegions(regions(words, sizes));
    }

    /**
     * Refuses a machine that must zero the tags of every new page, although a page may have no storage for them.
     *
     * @throws CexException at {@code place}, for such a machine
     */
    public static void requireStorageForScrub(Bounds bounds, Word place) throws CexException {
        if (bounds.profile().scrub() && !bounds.regions().isEmpty()) {
            throw place.mistake("scrub=on does not go with regions=, since it needs tag storage for every page");
        }
    }

    /** Parses the optional tag storage regions at the end of the line. */
    private static List<Region> regions(Words words, Sizes sizes) throws CexException {
        if (!words.hasKey("ratio")) {
            words.end();
            return List.of();
        }
        int ratio = sizeValue(words, "ratio").number(1, MAX_RATIO);
        Word word = sizeValue(words, "regions");
        words.end();
        try {
            List<Region> regions = RegionText.parse(word.text(), ratio, sizes.pages());
            if (regions == null) {
                throw word.unexpected(RegionText.EXPECTED);
            }
            return regions;
        } catch (InvalidRegion e) {
            throw word.unexpected("a region that " + e.found(), e.expected());
        }
    }

    /**
     * Parses the settings of a {@code profile} field.
     *
     * @throws CexException if a setting is missing or malformed
     */
    public static Profile profile(Words words) throws CexException {
        SaveAt save = Fields.choice(profileValue(words, "save"), SaveAt.values(), ValueText::text);
        String slotCache = Fields.choice(profileValue(words, "slotcache"), new String[] {"on", "off"}, on -> on);
        Device device = Fields.choice(profileValue(words, "device"), Device.values(), ValueText::text);
        boolean scrub = words.hasKey("scrub");
        if (scrub) {
            Fields.choice(profileValue(words, "scrub"), new String[] {"on"}, on -> on);
        }
        Claim claim = words.hasMore() && !words.hasKey("cpu")
                ? Fields.choice(profileValue(words, "claim"), NON_DEFAULT_CLAIMS, ValueText::text)
                : Claim.ON_DEMAND;
        Cpu cpu = words.hasKey("cpu")
                ? Fields.choice(profileValue(words, "cpu"), Cpu.ALL.toArray(Cpu[]::new), Cpu::text)
                : Cpu.DEFAULT;
        words.end();
        return new Profile(save, slotCache.equals("on"), device, scrub, claim, cpu);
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
        while (word.text().endsWith(",")) {
            addProperty(word, word.text().substring(0, word.text().length() - 1), broken);
            word = words.next();
        }
        addProperty(word, word.text(), broken);
        words.end();
        Fields.bounded(word, String.join(", ", broken).length());
        return broken;
    }

    private static void addProperty(Word word, String name, List<String> broken) throws CexException {
        if (!Texts.isProperty(name)) {
            throw word.unexpected("the name of a property" + (broken.isEmpty() ? ", or none" : ""));
        }
        if (broken.contains(name)) {
            throw word.unexpected("a second " + name, "another property");
        }
        broken.add(name);
    }

    private Minimal minimal() throws CexException {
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
     * Reads the {@code diverge} field, and returns the number of the failing step. That is the last step, unless
     * further steps lead to a {@code harm} field.
     */
    private int readFailingStep(int steps) throws CexException {
        Words words = fields.next();
        Word step = words.next();
        if (!step.is("step")) {
            throw step.unexpected("step " + steps);
        }
        Word number = words.next();
        boolean hasHarm = lines.hasField("harm");
        int failingStep = hasHarm ? number.number(1, steps) : steps;
        if (!number.is(String.valueOf(failingStep))) {
            throw number.unexpected(failingStep + ", the last step");
        }
        words.end();
        return failingStep;
    }

    /** Reads the {@code harm} field, which must name the last step. */
    private Harm harm(int lastStep) throws CexException {
        Word phrase = fields.next().phrase();
        Matcher parts = HARM.matcher(phrase.text());
        if (!parts.matches()
                || !String.valueOf(lastStep).equals(parts.group(1))
                || !Texts.isText(String.valueOf(parts.group(3)), Texts.DESCRIPTION)) {
            throw phrase.unexpected("such as 'step " + lastStep + ", NoLostTags: the tags that A stored at v0 are lost'");
        }
        Fields.bounded(phrase, Texts.length(phrase.text()));
        return HarmReader.read(String.valueOf(parts.group(2)), String.valueOf(parts.group(3)));
    }
}
