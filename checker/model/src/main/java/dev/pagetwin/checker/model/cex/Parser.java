package dev.pagetwin.checker.model.cex;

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

/** Parses a counterexample file. Strict except for the spacing between columns. */
public final class Parser {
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

    /** The maximum of each mandatory size, as in {@link Bounds}. */
    private static final List<Integer> MAX = List.of(Bounds.MAX_MMS, Va.MAX, Pfn.MAX, SlotId.MAX, 4096, 16, 16);

    private static final int MAX_OFFSETS = 1024;

    public static final List<String> PROFILE = List.of("save", "slotcache", "device", "scrub", "claim", "cpu");
    private static final Claim[] LATER_CLAIMS = {Claim.WHEN_TAGGED, Claim.ALWAYS};
    private static final int MAX_RATIO = 64;

    private static final Pattern HARM = Pattern.compile("step ([0-9]+), ([A-Z][A-Za-z0-9]*): (.+)");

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
        version();
        String id = fields.name("an id");
        String title = fields.text("a title");
        String design = fields.design();
        String bug = fields.name("the id of a bug, or none");
        Words words = fields.next();
        Word presetWord = words.next();
        String preset = Fields.preset(presetWord);
        List<Integer> sizes = sizes(words);
        List<Region> regions = regions(words, sizes);
        Bounds bounds = bounds(sizes, profile(fields.next())).withRegions(regions);
        requireStorageForScrub(bounds, presetWord);
        Compare compare = fields.choice(Compare.values(), ValueText::text);
        FailureClass failure = fields.choice(FailureClass.values(), FailureClass::verdict);
        List<String> broken = breaks();
        Minimal minimal = minimal();
        String source = fields.text("a source");
        rule();
        StepReader reader = new StepReader(bounds);
        List<String> description = reader.description(lines);
        List<Step> steps = reader.steps(lines);
        int last = lastStep(steps.size());
        var differences = DifferenceReader.differences(lines);
        End end = fields.isThere() ? new End(steps.subList(last, steps.size()), harm(steps.size())) : null;
        String why = lines.at(Printer.RULE) ? "" : fields.text("the root cause in a sentence");
        rule();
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
                steps.subList(0, last),
                new Divergence(failure, last, differences, broken),
                end,
                why);
    }

    /** Reads the first line. Text after the version is a comment. */
    private void version() throws CexException {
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

    private static List<Integer> sizes(Words words) throws CexException {
        List<Integer> sizes = new ArrayList<>();
        for (int max : MAX) {
            sizes.add(words.value(SIZES, sizes.size()).number(1, max));
        }
        sizes.add(words.hasKey("offsets") ? words.value(SIZES, sizes.size()).number(1, MAX_OFFSETS) : 0);
        sizes.add(words.hasKey("order") ? words.value(SIZES, sizes.size()).number(1, mostOrder(sizes)) : 0);
        sizes.add(words.hasKey("devices") ? devices(words.value(SIZES, sizes.size()), sizes) : 1);
        sizes.add(words.hasKey("cont") ? cont(words.value(SIZES, sizes.size())) : 0);
        return sizes;
    }

    /** Slots are divided evenly between swap devices, and a folio's slots lie on one device. */
    private static int devices(Word word, List<Integer> sizes) throws CexException {
        int slots = sizes.get(SIZES.indexOf("slots"));
        int devices = word.number(2, Math.min(slots, Bounds.MAX_DEVICES));
        if (slots % (devices << sizes.get(SIZES.indexOf("order"))) != 0) {
            throw word.unexpected("a number of swap devices that divides " + slots + " slots evenly");
        }
        return devices;
    }

    private static int cont(Word word) throws CexException {
        int cont = word.number(1, 1024);
        if (Integer.bitCount(cont) != 1) {
            throw word.unexpected("a power of two");
        }
        return cont;
    }

    /** A folio must fit in memory. */
    private static int mostOrder(List<Integer> sizes) {
        return Math.min(Bounds.MAX_ORDER, 31 - Integer.numberOfLeadingZeros(sizes.get(SIZES.indexOf("pages"))));
    }

    /**
     * Parses the sizes and regions of a bounds line.
     *
     * @throws CexException if one is malformed, or they contradict each other
     */
    public static Bounds bounds(Words words, Profile profile) throws CexException {
        List<Integer> sizes = sizes(words);
        return bounds(sizes, profile).withRegions(regions(words, sizes));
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

    private static Bounds bounds(List<Integer> n, Profile profile) {
        return new Bounds(n.get(0), n.get(1), n.get(2), n.get(3), n.get(4), n.get(5), n.get(6), profile)
                .withOffsets(n.get(7))
                .withOrder(n.get(8))
                .withDevices(n.get(9))
                .withCont(n.get(10));
    }

    /** Parses the optional tag storage regions at the end of the line. */
    private static List<Region> regions(Words words, List<Integer> sizes) throws CexException {
        if (!words.hasKey("ratio")) {
            words.end();
            return List.of();
        }
        int ratio = words.value(SIZES, sizes.size()).number(1, MAX_RATIO);
        Word word = words.value(SIZES, sizes.size() + 1);
        words.end();
        try {
            List<Region> regions = RegionText.parse(word.text(), ratio, sizes.get(SIZES.indexOf("pages")));
            if (regions == null) {
                throw word.unexpected(RegionText.EXPECTED);
            }
            return regions;
        } catch (IllegalArgumentException e) {
            String[] parts =
                    String.valueOf(e.getMessage()).replaceFirst("^region: ", "").split(", expected ", 2);
            throw word.unexpected("a region that " + parts[0], parts[parts.length - 1]);
        }
    }

    /** @throws CexException if a setting is missing or malformed */
    public static Profile profile(Words words) throws CexException {
        SaveAt save = Fields.choice(words.value(PROFILE, 0), SaveAt.values(), ValueText::text);
        String slotCache = Fields.choice(words.value(PROFILE, 1), new String[] {"on", "off"}, on -> on);
        Device device = Fields.choice(words.value(PROFILE, 2), Device.values(), ValueText::text);
        boolean scrub = words.hasKey("scrub");
        if (scrub) {
            Fields.choice(words.value(PROFILE, 3), new String[] {"on"}, on -> on);
        }
        Claim claim = words.hasMore() && !words.hasKey("cpu")
                ? Fields.choice(words.value(PROFILE, 4), LATER_CLAIMS, ValueText::text)
                : Claim.ON_DEMAND;
        Cpu cpu = words.hasKey("cpu")
                ? Fields.choice(words.value(PROFILE, 5), Cpu.ALL.toArray(Cpu[]::new), Cpu::text)
                : Cpu.DEFAULT;
        words.end();
        return new Profile(save, slotCache.equals("on"), device, scrub, claim, cpu);
    }

    private List<String> breaks() throws CexException {
        Words words = fields.next();
        Word word = words.next();
        if (word.is("none")) {
            words.end();
            return List.of();
        }
        List<String> broken = new ArrayList<>();
        while (word.text().endsWith(",")) {
            property(word, word.text().substring(0, word.text().length() - 1), broken);
            word = words.next();
        }
        property(word, word.text(), broken);
        words.end();
        Fields.bounded(word, String.join(", ", broken).length());
        return broken;
    }

    private static void property(Word word, String name, List<String> broken) throws CexException {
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

    private void rule() throws CexException {
        Line line = lines.next(Printer.RULE);
        if (!line.text().equals(Printer.RULE)) {
            throw line.words().rest().unexpected(Printer.RULE);
        }
    }

    /** The failing step: the last one, unless further steps lead to a {@code harm} field. */
    private int lastStep(int steps) throws CexException {
        Words words = fields.next();
        Word step = words.next();
        if (!step.is("step")) {
            throw step.unexpected("step " + steps);
        }
        Word number = words.next();
        boolean hasHarm = lines.hasField("harm");
        int last = hasHarm ? number.number(1, steps) : steps;
        if (!number.is(String.valueOf(last))) {
            throw number.unexpected(last + ", the last step");
        }
        words.end();
        return last;
    }

    private Harm harm(int last) throws CexException {
        Word phrase = fields.next().phrase();
        Matcher parts = HARM.matcher(phrase.text());
        if (!parts.matches()
                || !String.valueOf(last).equals(parts.group(1))
                || !Texts.isText(String.valueOf(parts.group(3)), Texts.DESCRIPTION)) {
            throw phrase.unexpected("such as 'step " + last + ", NoLostTags: the tags that A stored at v0 are lost'");
        }
        Fields.bounded(phrase, Texts.length(phrase.text()));
        return HarmReader.read(String.valueOf(parts.group(2)), String.valueOf(parts.group(3)));
    }
}
