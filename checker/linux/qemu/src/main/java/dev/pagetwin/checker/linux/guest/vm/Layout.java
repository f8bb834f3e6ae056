package dev.pagetwin.checker.linux.guest.vm;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells the plugin where a kernel build keeps its data: addresses, field offsets and constants, as {@code layout.c}
 * names them. They come from compiling that file, or else from BTF and symbols. The plugin skips the data that depends
 * on a missing value.
 */
public record Layout(Map<String, Long> values) {
    /** The empty layout of a kernel that pagetwin has not built. */
    public static final Layout NONE = new Layout(Map.of());

    private static final Pattern LINE = Pattern.compile("(?m)^([A-Z_]+) (?:0x(\\p{XDigit}{16})|(-?\\d{1,18}))$");

    /** With these values, the plugin keeps interrupts, the task's own memory and per-CPU data out of a footprint. */
    private static final List<String> FOOTPRINT_NAMES = List.of(
            "PREEMPT_COUNT", "INTERRUPT_MASK", "TASK_BYTES", "STACK_BYTES", "__PER_CPU_START", "PCPU_UNIT_SIZE");

    /** Shows frames being freed. Without it, an early free is noticed only if the frame is also overwritten. */
    private static final String ALLOCATOR_HOOK = "__PAGE_TABLE_CHECK_ZERO";

    /** The mask of {@code PG_hwpoison}, which is 0 without {@code CONFIG_MEMORY_FAILURE}. */
    private static final String POISON = "POISON_MASK";

    private static final List<String> PAGE_NAMES = words(
            // Finding the processes and their page tables.
            "INIT_TASK TASK_LIST TASK_MM TASK_STATE TASK_FLAGS TASK_NAME TASK_WAITS KERNEL_THREAD MM_PGD",
            // Getting from a PTE to its struct page.
            "PRESENT_INVALID SPECIAL MEMSTART_ADDR VMEMMAP PAGE_BYTES",
            // Reading struct page and struct folio.
            "PAGE_HEAD PAGE_MAPCOUNT FOLIO_REFCOUNT FOLIO_MAPPING FOLIO_ORDER FOLIO_ENTIRE_MAPCOUNT FOLIO_SWAP",
            "MAPPING_ANON PIN_BIAS",
            // Page flags.
            "PG_HEAD PG_LRU PG_DIRTY PG_SWAPBACKED PG_SWAPCACHE PG_EXCLUSIVE PG_TAGGED PG_TAG_LOCK");

    private static final List<String> SWAP_NAMES = words(
            // Finding the swap devices.
            "SWAP_INFO SWAP_TYPES SWAP_SLOTS SWAP_TYPE_SHIFT",
            // Decoding a swap entry in a PTE.
            "PTE_TYPE_SHIFT PTE_TYPE_BITS PTE_OFFSET_SHIFT PTE_OFFSET_BITS PTE_EXCLUSIVE");

    /** For kernels that keep swap counts in {@code swap_map}. */
    private static final List<String> SWAP_MAP_NAMES = words("SWAP_MAP SWAP_CACHED SWAP_SHMEM SWAP_COUNT_MAX");

    /** For kernels that keep swap counts in Linux 7's swap table. */
    private static final List<String> SWAP_TABLE_NAMES = words(
            "CLUSTERS CLUSTER_BYTES CLUSTER_TABLE CLUSTER_SLOTS TABLE_COUNT_SHIFT TABLE_COUNT_MAX SHMEM_SWAPLIST");

    /** For walking {@code mte_pages}, the xarray with the tags of swapped pages. */
    private static final List<String> SAVED_TAG_NAMES = words("MTE_PAGES XARRAY_HEAD NODE_SHIFT NODE_SLOTS NODE_SIZE");

    /** The parts of the kernel's state that the plugin can read. Each also needs all earlier parts. */
    public enum Part {
        PAGES(PAGE_NAMES, /* alternatives= */ List.of()),
        SWAP_SLOTS(SWAP_NAMES, /* alternatives= */ List.of(SWAP_MAP_NAMES, SWAP_TABLE_NAMES)),
        SAVED_TAGS(SAVED_TAG_NAMES, /* alternatives= */ List.of());

        private final List<String> required;
        /** One list for each kind of kernel. A kernel needs all names of only one list. */
        private final List<List<String>> alternatives;

        Part(List<String> required, List<List<String>> alternatives) {
            this.required = required;
            this.alternatives = alternatives;
        }

        private List<List<String>> requiredAndAlternatives() {
            return Stream.concat(Stream.of(required), alternatives.stream()).toList();
        }
    }

    private static List<String> words(String... lines) {
        return List.of(String.join(" ", lines).split(" "));
    }

    /** Parses lines of {@code NAME VALUE}, and ignores others. The first line for a name counts. */
    public static Layout parse(String text) {
        Map<String, Long> values = new TreeMap<>();
        Matcher line = LINE.matcher(text);
        while (line.find()) {
            String address = line.group(2);
            long value = address == null
                    ? Long.parseLong(String.valueOf(line.group(3)))
                    : Long.parseUnsignedLong(address, 16);
            values.putIfAbsent(String.valueOf(line.group(1)), value);
        }
        return new Layout(values);
    }

    public List<String> missing(Part part) {
        List<String> missing = new ArrayList<>();
        for (Part needed : List.of(Part.values()).subList(0, part.ordinal() + 1)) {
            missing.addAll(missingAmong(needed.required));
            missing.addAll(missingInBestAlternative(needed));
        }
        return missing;
    }

    private List<String> missingInBestAlternative(Part part) {
        return part.alternatives.stream()
                .map(this::missingAmong)
                .min(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    public List<String> missingForFootprints() {
        return missingAmong(FOOTPRINT_NAMES);
    }

    private List<String> missingAmong(List<String> names) {
        return names.stream().filter(name -> !values.containsKey(name)).toList();
    }

    /** Returns the text of the plugin's {@code layout} option: a hexadecimal value for each of {@link #names}. */
    String pluginOption() {
        Set<String> unusable = unusableNames();
        return names().map(name -> unusable.contains(name) ? "0" : Long.toHexString(values.getOrDefault(name, 0L)))
                .collect(Collectors.joining(":"));
    }

    /** Returns all names, in the order in which the plugin expects their values. */
    static Stream<String> names() {
        List<String> names = new ArrayList<>();
        for (Part part : Part.values()) {
            part.requiredAndAlternatives().forEach(names::addAll);
        }
        names.addAll(FOOTPRINT_NAMES);
        names.add(POISON);
        names.add(ALLOCATOR_HOOK);
        return names.stream();
    }

    private Set<String> unusableNames() {
        Set<String> unusable = new HashSet<>();
        for (Part part : Part.values()) {
            for (List<String> names : part.requiredAndAlternatives()) {
                if (!missing(part).isEmpty() || !missingAmong(names).isEmpty()) {
                    unusable.addAll(names);
                }
            }
        }
        return unusable;
    }
}
