package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Something that not every kernel has, such as MTE or swap on zram. Calls that need a missing feature are not tested.
 *
 * <p>Whether a kernel has a feature is found by running a small program, the <em>probe</em>, and never inferred from
 * its version. This class lists the features that certain arguments of calls need, each with its name, its probe, and
 * the arguments that need it. The features that a call needs with any arguments are in {@link CallTable}.
 *
 * @param probe a program with the placeholders of {@link Capabilities#resolve}
 * @param counter the counter of {@code /proc/vmstat} that the probe must raise; may be empty
 * @param needed whether the arguments of a call need the feature
 */
public record Feature(String text, String probe, String counter, Predicate<Use> needed) implements Comparable<Feature> {
    public static final Feature ZRAM =
            of("swap on zram", "setup swap=zram; mmap", whenOneOf(Arg.SWAP, "zram", "one-slot"));
    public static final Feature BRD = of("swap on brd", "setup swap=brd; mmap", whenOneOf(Arg.SWAP, "brd"));
    public static final Feature LOOP =
            of("swap on a loop device", "setup swap=loop; mmap", whenOneOf(Arg.SWAP, "loop", "tiny"));
    public static final Feature MTE = of("PROT_MTE", "mmap mte=yes", whenSet(Arg.MTE));
    public static final Feature MTHP = of("mTHP", "setup order=2; mmap", use -> use.belowPmd(Arg.ORDER));
    public static final Feature THP = of("PMD-mapped THP", "setup order=PMD; mmap", use -> use.atLeastPmd(Arg.ORDER));
    public static final Feature PMD_HUGETLB =
            of("PMD hugetlb", "setup hugetlb=PMD; mmap", use -> use.atLeastPmd(Arg.HUGETLB));
    public static final Feature DEVICE =
            of("device memory (/dev/mem)", "setup unchecked=yes; mmap map=shared device=yes", whenSet(Arg.DEVICE));
    public static final Feature UFFD_ENDS_WP = of(
            "leaving userfaultfd WP mode",
            "mmap; uffd.register mode=wp; uffd.register ends-wp=yes",
            whenSet(Arg.ENDS_WP));
    public static final Feature MEMCG = of("memory cgroups", "setup limit=64; reclaim", whenSet(Arg.LIMIT));
    public static final Feature FAIL_NTH = of("allocation failures", "munmap fail-nth=1", whenSet(Arg.FAIL_NTH));
    public static final Feature ZSWAP = of("zswap", "zswap zswap=yes", whenSet(Arg.ZSWAP));
    /** A second CPU depends on QEMU, and has no probe. */
    public static final Feature TWO_CPUS = of("races on two CPUs", "", whenSet(Arg.CPUS));

    /**
     * Hibernation and gigantic pages need a guest with other RAM. So they have no probe, and are detected from files
     * that the kernel provides.
     */
    public static final Feature HIBERNATION = of("hibernation", "", whenOneOf(Arg.RAM, "large"));

    public static final Feature GIGANTIC = of("hugetlb of contiguous PMDs", "", whenOneOf(Arg.RAM, "gigantic"));

    /**
     * The features that arguments need, in the order of probing. The swap devices come first, since every probe needs a
     * swap device.
     */
    static final List<Feature> NEEDED_BY_ARGUMENTS = List.of(
            ZRAM,
            BRD,
            LOOP,
            of("swap on a file", "setup swap=file; mmap", whenOneOf(Arg.SWAP, "file")),
            of(
                    "zram writeback",
                    "setup swap=zram-backed; mmap; store data=1; madvise.pageout; zram.writeback",
                    whenOneOf(Arg.SWAP, "zram-backed")),
            MTE,
            of("asymmetric tag checks", "mte.access preferred=asymm", whenOneOf(Arg.PREFERRED, "asymm")),
            of("store-only tag checks", "mte.state store-only=yes", whenSet(Arg.STORE_ONLY)),
            MTHP,
            THP,
            of("contpte hugetlb", "setup hugetlb=CONT; mmap", use -> use.belowPmd(Arg.HUGETLB)),
            PMD_HUGETLB,
            of(
                    "PROT_MTE on hugetlb",
                    "setup hugetlb=CONT; mmap mte=yes",
                    whenSet(Arg.MTE).and(use -> use.setup().has(Arg.HUGETLB))),
            of(
                    "KVM guests on hugetlb",
                    "setup hugetlb=CONT; mmap; guest.store",
                    use -> use.call().type().isByKvmGuest() && use.setup().has(Arg.HUGETLB)),
            of("files on disk", "setup file=disk; mmap map=shared", whenSet(Arg.FILE)),
            of(
                    "a minimum folio order (ext4 with 64 KB blocks)",
                    "setup file=large-blocks; mmap map=shared",
                    whenOneOf(Arg.FILE, "large-blocks")),
            of(
                    "RWF_DONTCACHE",
                    "setup file=disk; file.write io=dontcache; file.read io=dontcache",
                    whenOneOf(Arg.IO, "dontcache")),
            DEVICE,
            of("mappings at address 0", "setup low=yes; mmap; uffd.register", whenSet(Arg.LOW)),
            of("udmabuf", "setup sealed=yes; file.write; file.udmabuf", whenSet(Arg.SEALED)),
            of("MAP_DROPPABLE", "mmap map=droppable", whenOneOf(Arg.MAP, "droppable")),
            of("userfaultfd WP", "mmap map=shared; uffd.register mode=wp", whenOneOf(Arg.MODE, "wp", "missing+wp")),
            of("userfaultfd MINOR", "mmap map=shared; uffd.register mode=minor", whenOneOf(Arg.MODE, "minor")),
            UFFD_ENDS_WP,
            of(
                    "asynchronous userfaultfd WP",
                    "setup tracking=async; mmap; uffd.register mode=wp; uffd.scan",
                    whenSet(Arg.TRACKING).or(whenSet(Arg.SCAN))),
            of(
                    "THP for read-only files",
                    "setup pages=HUGE order=PMD file=text unchecked=yes;"
                            + " mmap len=HUGE map=private prot=ro populate=yes; collapse len=HUGE",
                    whenOneOf(Arg.FILE, "text")),
            of("System V shared memory", "mte.pointer in=shmat", whenOneOf(Arg.IN, "shmat", "shmdt")),
            MEMCG,
            of("MGLRU", "setup mglru=yes; mmap", whenSet(Arg.MGLRU)),
            FAIL_NTH,
            of("I/O errors", "setup io-errors=yes; mmap", whenSet(Arg.IO_ERRORS)),
            ZSWAP,
            HIBERNATION,
            GIGANTIC,
            TWO_CPUS);

    /** A call in a program with this setup. */
    record Use(Call setup, Call call, int pmdOrder) {
        /** Whether this argument of the call asks for a large folio that is smaller than a PMD. */
        boolean belowPmd(Arg order) {
            return call.has(order) && call.get(order) < pmdOrder;
        }

        boolean atLeastPmd(Arg order) {
            return call.get(order) >= pmdOrder;
        }
    }

    public Feature {
        if (!probe.startsWith("setup")) {
            probe = "setup; " + probe;
        }
    }

    private static Feature of(String text, String probe, Predicate<Use> needed) {
        return new Feature(text, probe, "", needed);
    }

    /**
     * The inverse of {@link #text()}.
     *
     * @throws IllegalArgumentException if there is no such feature
     */
    public static Feature named(String text) {
        return CallTable.features().stream()
                .filter(feature -> feature.text.equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found " + text + ", expected a feature such as mTHP"));
    }

    boolean neededBy(Use use) {
        return needed.test(use) || CallTable.needs(use.call().type(), this);
    }

    @Override
    public int compareTo(Feature other) {
        return CallTable.features().indexOf(this) - CallTable.features().indexOf(other);
    }

    @Override
    public String toString() {
        return text;
    }

    private static Predicate<Use> whenSet(Arg arg) {
        return use -> use.call().has(arg);
    }

    private static Predicate<Use> whenOneOf(Arg arg, String... words) {
        return use -> use.call().type().takes(arg)
                && Stream.of(words).anyMatch(word -> use.call().is(arg, word));
    }
}
