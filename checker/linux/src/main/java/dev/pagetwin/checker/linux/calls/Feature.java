package dev.pagetwin.checker.linux.calls;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Something that not every kernel has. It is probed by running a small program, and never inferred from a version. The
 * features that arguments need are here, and those of calls are in {@link CallTable}.
 *
 * @param probe a program with the placeholders of {@link Capabilities#resolve}
 * @param counter the counter of {@code /proc/vmstat} that the probe must raise; may be empty
 */
public record Feature(String text, String probe, String counter, Predicate<Use> needed) implements Comparable<Feature> {
    public static final Feature ZRAM = of("swap on zram", "setup swap=zram; mmap", word(Arg.SWAP, "zram", "one-slot"));
    public static final Feature BRD = of("swap on brd", "setup swap=brd; mmap", word(Arg.SWAP, "brd"));
    public static final Feature LOOP =
            of("swap on a loop device", "setup swap=loop; mmap", word(Arg.SWAP, "loop", "tiny"));
    public static final Feature MTE = of("PROT_MTE", "mmap mte=yes", arg(Arg.MTE));
    public static final Feature MTHP = of("mTHP", "setup order=2; mmap", use -> use.order(Arg.ORDER) < 0);
    public static final Feature THP = of("PMD-mapped THP", "setup order=PMD; mmap", use -> use.order(Arg.ORDER) > 0);
    public static final Feature PMD_HUGETLB =
            of("PMD hugetlb", "setup hugetlb=PMD; mmap", use -> use.order(Arg.HUGETLB) > 0);
    public static final Feature DEVICE =
            of("device memory (/dev/mem)", "setup unchecked=yes; mmap map=shared device=yes", arg(Arg.DEVICE));
    public static final Feature UFFD_ENDS_WP = of(
            "leaving userfaultfd WP mode", "mmap; uffd.register mode=wp; uffd.register ends-wp=yes", arg(Arg.ENDS_WP));
    public static final Feature MEMCG = of("memory cgroups", "setup limit=64; reclaim", arg(Arg.LIMIT));
    public static final Feature FAIL_NTH = of("allocation failures", "munmap fail-nth=1", arg(Arg.FAIL_NTH));
    public static final Feature ZSWAP = of("zswap", "zswap zswap=yes", arg(Arg.ZSWAP));
    /** Depends on QEMU, and has no probe. */
    public static final Feature TWO_CPUS = of("races on two CPUs", "", arg(Arg.CPUS));

    /** These two need another guest, so a file of the kernel's tells whether it has them. */
    public static final Feature HIBERNATION = of("hibernation", "", word(Arg.RAM, "large"));

    public static final Feature GIGANTIC = of("hugetlb of contiguous PMDs", "", word(Arg.RAM, "gigantic"));

    static final List<Feature> OF_ARGUMENTS = List.of(
            ZRAM,
            BRD,
            LOOP,
            of("swap on a file", "setup swap=file; mmap", word(Arg.SWAP, "file")),
            of(
                    "zram writeback",
                    "setup swap=zram-backed; mmap; store data=1; madvise.pageout; zram.writeback",
                    word(Arg.SWAP, "zram-backed")),
            MTE,
            of("asymmetric tag checks", "mte.access preferred=asymm", word(Arg.PREFERRED, "asymm")),
            of("store-only tag checks", "mte.state store-only=yes", arg(Arg.STORE_ONLY)),
            MTHP,
            THP,
            of("contpte hugetlb", "setup hugetlb=CONT; mmap", use -> use.order(Arg.HUGETLB) < 0),
            PMD_HUGETLB,
            of(
                    "PROT_MTE on hugetlb",
                    "setup hugetlb=CONT; mmap mte=yes",
                    arg(Arg.MTE).and(use -> use.setup().has(Arg.HUGETLB))),
            of(
                    "KVM guests on hugetlb",
                    "setup hugetlb=CONT; mmap; guest.store",
                    use -> use.call().type().byGuest() && use.setup().has(Arg.HUGETLB)),
            of("files on disk", "setup file=disk; mmap map=shared", arg(Arg.FILE)),
            of(
                    "a minimum folio order (ext4 with 64 KB blocks)",
                    "setup file=large-blocks; mmap map=shared",
                    word(Arg.FILE, "large-blocks")),
            of(
                    "RWF_DONTCACHE",
                    "setup file=disk; file.write io=dontcache; file.read io=dontcache",
                    word(Arg.IO, "dontcache")),
            DEVICE,
            of("mappings at address 0", "setup low=yes; mmap; uffd.register", arg(Arg.LOW)),
            of("udmabuf", "setup sealed=yes; file.write; file.udmabuf", arg(Arg.SEALED)),
            of("MAP_DROPPABLE", "mmap map=droppable", word(Arg.MAP, "droppable")),
            of("userfaultfd WP", "mmap map=shared; uffd.register mode=wp", word(Arg.MODE, "wp", "missing+wp")),
            of("userfaultfd MINOR", "mmap map=shared; uffd.register mode=minor", word(Arg.MODE, "minor")),
            UFFD_ENDS_WP,
            of(
                    "asynchronous userfaultfd WP",
                    "setup tracking=async; mmap; uffd.register mode=wp; uffd.scan",
                    arg(Arg.TRACKING).or(arg(Arg.SCAN))),
            of(
                    "THP for read-only files",
                    "setup pages=HUGE order=PMD file=text unchecked=yes;"
                            + " mmap len=HUGE map=private prot=ro populate=yes; collapse len=HUGE",
                    word(Arg.FILE, "text")),
            of("System V shared memory", "mte.pointer in=shmat", word(Arg.IN, "shmat", "shmdt")),
            MEMCG,
            of("MGLRU", "setup mglru=yes; mmap", arg(Arg.MGLRU)),
            FAIL_NTH,
            of("I/O errors", "setup io-errors=yes; mmap", arg(Arg.IO_ERRORS)),
            ZSWAP,
            HIBERNATION,
            GIGANTIC,
            TWO_CPUS);

    /** A call in a program with this setup. */
    record Use(Call setup, Call call, int pmdOrder) {
        /** 0 if the call asks for no folio order, negative for one below a PMD's, else positive. */
        int order(Arg arg) {
            return !call.has(arg) ? 0 : call.get(arg) < pmdOrder ? -1 : 1;
        }
    }

    public Feature {
        probe = probe.startsWith("setup") ? probe : "setup; " + probe;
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

    private static Predicate<Use> arg(Arg arg) {
        return use -> use.call().has(arg);
    }

    private static Predicate<Use> word(Arg arg, String... words) {
        return use -> use.call().type().takes(arg)
                && Stream.of(words).anyMatch(word -> use.call().is(arg, word));
    }
}
