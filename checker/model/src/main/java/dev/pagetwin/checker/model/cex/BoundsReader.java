package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.InvalidRegion;
import dev.pagetwin.spec.tagstorage.Region;
import dev.pagetwin.spec.tagstorage.RegionText;
import java.util.List;

/**
 * Parses the {@code key=value} words of a {@code bounds} line:
 *
 * <pre>
 * bounds   small-mix mms=2 vas=2 pages=3 slots=2 granules=2 tags=3 data=2
 * </pre>
 */
public final class BoundsReader {
    /** In the order in which they must come. The keys after "data" are optional. */
    public static final List<String> SIZE_KEYS = List.of(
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
            "thresholds",
            "ratio",
            "regions");

    private static final int MAX_GRANULES = 4096;

    /** The most values that a tag, or a page's data, can have. */
    private static final int MAX_VALUES = 16;

    private static final int MAX_CONT_PTES = 1024;

    private static final int MAX_SHMEM_PAGES = 1024;

    /** The most data pages whose tags one page of tag storage can hold. */
    private static final int MAX_RATIO = 64;

    /**
     * The numbers of a {@code bounds} line. {@code offsets} (pages of the shmem file), {@code order} (the largest of a
     * folio) and {@code cont} (PTEs in a contpte block) are 0 without that feature.
     */
    record Sizes(
            int mms,
            int vas,
            int pages,
            int slots,
            int granules,
            int tags,
            int data,
            int offsets,
            int order,
            int devices,
            int cont,
            int thresholds) {
        Bounds toBounds(Profile profile) {
            return new Bounds(mms, vas, pages, slots, granules, tags, data, profile)
                    .withOffsets(offsets)
                    .withOrder(order)
                    .withDevices(devices)
                    .withCont(cont)
                    .withThresholds(thresholds);
        }
    }

    private BoundsReader() {}

    /** @throws CexException if a size or region is malformed, or they contradict each other */
    public static Bounds readBounds(WordCursor words, Profile profile) throws CexException {
        Sizes sizes = readSizes(words);
        return sizes.toBounds(profile).withRegions(readRegions(words, sizes));
    }

    static Sizes readSizes(WordCursor words) throws CexException {
        int mms = nextValue(words, "mms").parseNumber(1, Bounds.MAX_MMS);
        int vas = nextValue(words, "vas").parseNumber(1, Va.MAX);
        int pages = nextValue(words, "pages").parseNumber(1, Pfn.MAX);
        int slots = nextValue(words, "slots").parseNumber(1, SlotId.MAX);
        int granules = nextValue(words, "granules").parseNumber(1, MAX_GRANULES);
        int tags = nextValue(words, "tags").parseNumber(1, MAX_VALUES);
        int data = nextValue(words, "data").parseNumber(1, MAX_VALUES);

        int offsets = 0;
        if (words.nextHasKey("offsets")) {
            offsets = nextValue(words, "offsets").parseNumber(1, MAX_SHMEM_PAGES);
        }
        int order = 0;
        if (words.nextHasKey("order")) {
            order = nextValue(words, "order").parseNumber(1, maxOrder(pages));
        }
        int devices = 1;
        if (words.nextHasKey("devices")) {
            devices = parseDeviceCount(nextValue(words, "devices"), slots, order);
        }
        int cont = 0;
        if (words.nextHasKey("cont")) {
            cont = parseContPtes(nextValue(words, "cont"));
        }
        int thresholds = 0;
        if (words.nextHasKey("thresholds")) {
            thresholds = nextValue(words, "thresholds").parseNumber(1, Bounds.MAX_THRESHOLDS);
        }
        return new Sizes(mms, vas, pages, slots, granules, tags, data, offsets, order, devices, cont, thresholds);
    }

    private static Word nextValue(WordCursor words, String key) throws CexException {
        return words.nextValue(SIZE_KEYS, SIZE_KEYS.indexOf(key));
    }

    /** Each device must hold a whole number of large folios, since all slots of a folio lie on one device. */
    private static int parseDeviceCount(Word word, int slots, int order) throws CexException {
        int devices = word.parseNumber(2, Math.min(slots, Bounds.MAX_DEVICES));
        int slotsPerFolio = 1 << order;
        if (slots % (devices * slotsPerFolio) != 0) {
            throw word.unexpected("a number of swap devices that divides " + slots + " slots evenly");
        }
        return devices;
    }

    private static int parseContPtes(Word word) throws CexException {
        int cont = word.parseNumber(1, MAX_CONT_PTES);
        boolean isPowerOfTwo = Integer.bitCount(cont) == 1;
        if (!isPowerOfTwo) {
            throw word.unexpected("a power of two");
        }
        return cont;
    }

    private static int maxOrder(int pages) {
        int log2OfPages = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(pages);
        return Math.min(Bounds.MAX_ORDER, log2OfPages);
    }

    /**
     * {@code ratio} says how many data pages share a frame of tag storage, and {@code regions} which frames serve
     * which.
     */
    static List<Region> readRegions(WordCursor words, Sizes sizes) throws CexException {
        if (!words.nextHasKey("ratio")) {
            words.requireEndOfLine();
            return List.of();
        }
        int ratio = nextValue(words, "ratio").parseNumber(1, MAX_RATIO);
        Word word = nextValue(words, "regions");
        words.requireEndOfLine();
        try {
            List<Region> regions = RegionText.parse(word.text(), ratio, sizes.pages());
            // parse() returns null for wrong syntax, and throws for a region that is well-formed but impossible.
            if (regions == null) {
                throw word.unexpected(RegionText.EXPECTED);
            }
            return regions;
        } catch (InvalidRegion e) {
            throw word.unexpected("a region that " + e.found(), e.expected());
        }
    }

    /**
     * With scrub=on the kernel zeroes the tags of each page that it zeroes, but with regions a page may have no storage
     * for its tags yet.
     *
     * @throws CexException for such a machine; the error points at the word {@code place}
     */
    public static void requireStorageForScrub(Bounds bounds, Word place) throws CexException {
        if (bounds.profile().scrub() && !bounds.regions().isEmpty()) {
            throw place.mistake("scrub=on does not go with regions=, since it needs tag storage for every page");
        }
    }
}
