package dev.pagetwin.checker.linux.guest.vm;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells pagetwin's QEMU plugin where one kernel build keeps its data: addresses of variables, offsets of fields, and
 * constants. Each value has a name. For example, {@code TASK_MM} is the offset of {@code mm} in {@code task_struct}.
 * pagetwin gets the values by compiling {@code layout.c} against the kernel, and {@link #argument} passes them on.
 *
 * <p>The plugin needs the values for two things: to read the state of pages and swap slots ({@link GuestState}), and to
 * record a <em>footprint</em>, the list of a system call's accesses to kernel memory ({@link Footprint}). If a value is
 * missing, the plugin skips the data that depends on it.
 */
public record Layout(Map<String, Long> values) {
    /** The empty layout of a kernel that pagetwin has not built. */
    public static final Layout NONE = new Layout(Map.of());

    /** A name (group 1), followed by a hexadecimal address (group 2) or a decimal number (group 3). */
    private static final Pattern LINE = Pattern.compile("(?m)^([A-Z_]+) (?:0x(\\p{XDigit}{16})|(-?\\d{1,18}))$");

    /** The names needed for a footprint, which leaves out interrupts, the task's own memory and per-CPU data. */
    private static final List<String> FOOTPRINT_NAMES = List.of(
            "PREEMPT_COUNT", "INTERRUPT_MASK", "TASK_BYTES", "STACK_BYTES", "__PER_CPU_START", "PCPU_UNIT_SIZE");

    /**
     * The name for the address of a function that the page allocator calls. The plugin watches this function to see
     * frames being freed. Otherwise it notices a frame that was freed too early only if the frame is also overwritten.
     */
    private static final String ALLOCATOR_HOOK = "__PAGE_TABLE_CHECK_ZERO";

    /** The name for the mask of {@code PG_hwpoison}. The mask is 0 without {@code CONFIG_MEMORY_FAILURE}. */
    private static final String POISON = "POISON_MASK";

    /** The parts of the kernel's state that the plugin can read. Each part also needs all earlier parts. */
    public enum Part {
        PAGES("INIT_TASK TASK_LIST TASK_MM TASK_STATE TASK_FLAGS TASK_NAME TASK_WAITS KERNEL_THREAD MM_PGD"
                + " PRESENT_INVALID SPECIAL MEMSTART_ADDR VMEMMAP PAGE_BYTES PAGE_HEAD PAGE_MAPCOUNT FOLIO_REFCOUNT"
                + " FOLIO_MAPPING FOLIO_ORDER FOLIO_ENTIRE_MAPCOUNT FOLIO_SWAP MAPPING_ANON PIN_BIAS PG_HEAD PG_LRU"
                + " PG_DIRTY PG_SWAPBACKED PG_SWAPCACHE PG_EXCLUSIVE PG_TAGGED PG_TAG_LOCK"),
        /** The first alternative is for kernels with {@code swap_map}, and the second for Linux 7's swap table. */
        SWAP_SLOTS(
                "SWAP_INFO SWAP_TYPES SWAP_SLOTS SWAP_TYPE_SHIFT PTE_TYPE_SHIFT PTE_TYPE_BITS PTE_OFFSET_SHIFT"
                        + " PTE_OFFSET_BITS PTE_EXCLUSIVE",
                "SWAP_MAP SWAP_CACHED SWAP_SHMEM SWAP_COUNT_MAX",
                "CLUSTERS CLUSTER_BYTES CLUSTER_TABLE CLUSTER_SLOTS TABLE_COUNT_SHIFT TABLE_COUNT_MAX SHMEM_SWAPLIST"),
        SAVED_TAGS("MTE_PAGES XARRAY_HEAD NODE_SHIFT NODE_SLOTS NODE_SIZE");

        private final List<String> required;
        /** Groups of names for different kernel versions. If there are any, one group must be complete. */
        private final List<List<String>> alternatives;

        /** Each argument is a group of names, separated by spaces. */
        Part(String required, String... alternatives) {
            this.required = List.of(required.split(" "));
            this.alternatives = Stream.of(alternatives)
                    .map(names -> List.of(names.split(" ")))
                    .toList();
        }

        /** The required group, followed by the alternatives. */
        private List<List<String>> groups() {
            return Stream.concat(Stream.of(required), alternatives.stream()).toList();
        }
    }

    /** Parses lines of {@code NAME VALUE}. The first line for a name counts, and lines of another form are ignored. */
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

    /** Returns the names that this layout lacks for reading a part and all earlier parts. */
    public List<String> missing(Part part) {
        List<String> missing = new ArrayList<>();
        for (Part needed : List.of(Part.values()).subList(0, part.ordinal() + 1)) {
            missing.addAll(missingAmong(needed.required));
            missing.addAll(missingInBestAlternative(needed));
        }
        return missing;
    }

    /** Returns the missing names of the alternative that lacks the fewest. Empty if the part has no alternatives. */
    private List<String> missingInBestAlternative(Part part) {
        return part.alternatives.stream()
                .map(this::missingAmong)
                .min(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    /** The missing names that prevent the plugin from recording a {@link Footprint}. */
    public List<String> missingForFootprints() {
        return missingAmong(FOOTPRINT_NAMES);
    }

    private List<String> missingAmong(List<String> names) {
        return names.stream().filter(name -> !values.containsKey(name)).toList();
    }

    /** Returns all names, in the order of their values in {@link #argument}. */
    static Stream<String> names() {
        List<String> names = new ArrayList<>();
        for (Part part : Part.values()) {
            part.groups().forEach(names::addAll);
        }
        names.addAll(namesOutsideParts());
        return names.stream();
    }

    private static List<String> namesOutsideParts() {
        List<String> names = new ArrayList<>(FOOTPRINT_NAMES);
        names.add(POISON);
        names.add(ALLOCATOR_HOOK);
        return names;
    }

    /**
     * Returns the value of the plugin's {@code layout} option: all values in hexadecimal, separated by colons. A whole
     * group is sent as zeros if one of its names is missing, or if its part cannot be read.
     */
    String argument() {
        StringJoiner argument = new StringJoiner(":");
        for (Part part : Part.values()) {
            for (List<String> group : part.groups()) {
                boolean usable = missing(part).isEmpty() && missingAmong(group).isEmpty();
                for (String name : group) {
                    argument.add(usable ? hexOrZero(name) : "0");
                }
            }
        }
        for (String name : namesOutsideParts()) {
            argument.add(hexOrZero(name));
        }
        return argument.toString();
    }

    private String hexOrZero(String name) {
        return Long.toHexString(values.getOrDefault(name, 0L));
    }
}
