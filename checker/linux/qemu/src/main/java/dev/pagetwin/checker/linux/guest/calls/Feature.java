package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Something that not every kernel has. A small program, its probe, detects it; the kernel's version never does.
 *
 * @param probe may contain {@code CONT}, {@code PMD} and {@code HUGE}, as for {@code Capabilities.resolve}
 * @param counter a counter in {@code /proc/vmstat} that the probe must raise; empty if the probe only has to succeed
 */
public record Feature(String name, String probe, String counter, Predicate<CallInProgram> neededByArguments)
        implements Comparable<Feature> {
    // swap=one-slot is a zram with a single slot, and swap=tiny is a loop device that is soon full.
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
    /** Has no probe, because it depends on QEMU whether a guest can have a second CPU. */
    public static final Feature TWO_CPUS = of("races on two CPUs", "", whenSet(Arg.CPUS));

    /** Needs more RAM than usual, as does {@link #GIGANTIC}. So both are inferred, and have no probe. */
    public static final Feature HIBERNATION = of("hibernation", "", whenOneOf(Arg.RAM, "large"));

    public static final Feature GIGANTIC = of("hugetlb of contiguous PMDs", "", whenOneOf(Arg.RAM, "gigantic"));

    /** In the order of probing. Swap devices come first, because every other probe needs one. */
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

    record CallInProgram(Call setup, Call call, int pmdOrder) {
        boolean belowPmd(Arg orderArgument) {
            return call.has(orderArgument) && call.get(orderArgument) < pmdOrder;
        }

        boolean atLeastPmd(Arg orderArgument) {
            return call.get(orderArgument) >= pmdOrder;
        }
    }

    public Feature {
        if (!probe.startsWith("setup")) {
            probe = "setup; " + probe;
        }
    }

    static Feature independentOfArguments(String name, String probe, String counter) {
        return new Feature(name, probe, counter, _ -> false);
    }

    private static Feature of(String name, String probe, Predicate<CallInProgram> neededByArguments) {
        return new Feature(name, probe, /* counter= */ "", neededByArguments);
    }

    /** @throws IllegalArgumentException if there is no such feature */
    public static Feature named(String name) {
        return CallTable.features().stream()
                .filter(feature -> feature.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found " + name + ", expected a feature such as mTHP"));
    }

    boolean neededBy(CallInProgram use) {
        return neededByArguments.test(use) || CallTable.needs(use.call().type(), this);
    }

    @Override
    public int compareTo(Feature other) {
        return CallTable.features().indexOf(this) - CallTable.features().indexOf(other);
    }

    @Override
    public String toString() {
        return name;
    }

    private static Predicate<CallInProgram> whenSet(Arg arg) {
        return use -> use.call().has(arg);
    }

    private static Predicate<CallInProgram> whenOneOf(Arg arg, String... words) {
        return use -> use.call().type().takes(arg)
                && Stream.of(words).anyMatch(word -> use.call().is(arg, word));
    }
}
