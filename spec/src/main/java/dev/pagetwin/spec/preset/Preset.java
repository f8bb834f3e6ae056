package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A named configuration of the model: its size, and the operations that are enabled. An exhaustive search tries every
 * enabled operation, with all values of its arguments, in every state. With all operations, even a tiny model has too
 * many states for that, so each preset picks a few.
 *
 * <p>Operations are enabled by kernel path, the part of an operation's name before the dot: the path {@code reclaim}
 * has {@code reclaim.unmap}, {@code reclaim.drop} and others. Single operations or argument values can then be disabled
 * again.
 *
 * @param name such as {@code tiny-swap} for a hand-written preset, or {@code swap+fork} for a preset that is generated
 *     from the features swap and fork
 * @param paths the enabled paths beyond {@link #CORE}
 * @param disabled the disabled operations, such as {@code munmap}, and argument values, such as {@code mmap len=2}
 */
public record Preset(String name, String description, Bounds bounds, Set<String> paths, Set<String> disabled) {
    /** The kernel paths that every preset enables: private memory, swap, fork. */
    public static final Set<String> CORE = Set.of(
            "mmap",
            "munmap",
            "mprotect",
            "madvise",
            "store",
            "stg",
            "load",
            "ldg",
            "fork",
            "exit",
            "zap",
            "fault",
            "cow",
            "swap-in",
            "reclaim",
            "readahead",
            "free-swap",
            "flush-slot",
            "swapon",
            "swapoff",
            "unuse");

    /** The path of dynamic tag storage. It is enabled if, and only if, the bounds have regions of such storage. */
    public static final String STORAGE = "storage";

    /** The family of the presets that exhaust the bulk calls. */
    public static final String BULK = "bulk";

    /** The kernel paths that a preset must enable explicitly. */
    public static final Set<String> OPTIONAL_PATHS = Ops.KINDS.stream()
            .map(OpKind::codePath)
            .filter(path -> !CORE.contains(path) && !path.equals(STORAGE))
            .collect(Collectors.toUnmodifiableSet());

    public Preset(String name, String description, Bounds bounds, Set<String> disabled) {
        this(name, description, bounds, Set.of(), disabled);
    }

    public static Preset withAllOperations(String name, String description, Bounds bounds) {
        return new Preset(name, description, bounds, OPTIONAL_PATHS, /* disabled= */ Set.of());
    }

    // ---- what is enabled

    /** Whether a kernel path is enabled; some of its operations may still be disabled. */
    public boolean enablesPath(String path) {
        return CORE.contains(path)
                || paths.contains(path)
                || (path.equals(STORAGE) && !bounds.regions().isEmpty());
    }

    /** Whether an operation is enabled; some values of its arguments may still be disabled. */
    public boolean enables(OpKind kind) {
        return !disabled.contains(kind.name()) && enablesPath(kind.codePath());
    }

    public boolean enables(OpKind kind, OpKind.Arg arg, @Nullable Object value) {
        return disabled.isEmpty() || !disabled.contains(disabledEntry(kind, arg, value));
    }

    public List<String> operations() {
        return Ops.KINDS.stream()
                .filter(this::enables)
                .filter(kind -> kind.args().stream().allMatch(arg -> hasEnabledValue(kind, arg)))
                .map(OpKind::name)
                .toList();
    }

    /** Whether the argument has any enabled value. If not, the whole operation is disabled in effect. */
    private boolean hasEnabledValue(OpKind kind, OpKind.Arg arg) {
        return arg.domain(bounds).stream().anyMatch(value -> enables(kind, arg, value));
    }

    /** The arguments of which some values are disabled, such as {@code mmap len}. */
    public Set<String> restrictedArguments() {
        Set<String> arguments = new HashSet<>();
        for (String entry : disabled) {
            int equals = entry.indexOf('=');
            if (equals >= 0) {
                arguments.add(entry.substring(0, equals));
            }
        }
        return arguments;
    }

    /** Whether pages are written to swap: anonymous pages by the path reclaim, or shmem pages by the path pageout. */
    public boolean swapsOut() {
        boolean swapsAnonymousPages = !disabled.contains("reclaim.writeback");
        return swapsAnonymousPages || (enablesPath("pageout") && !disabled.contains("pageout.writepage"));
    }

    /**
     * Returns the steps that a search of this preset may try, without races. There is one list for each operation in
     * {@link Ops#KINDS}, with a step for every enabled combination of arguments. A disabled operation has an empty
     * list.
     */
    public List<List<Op>> alphabet() {
        List<List<Op>> kinds = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            kinds.add(enables(kind) ? kind.all(bounds, (arg, value) -> enables(kind, arg, value)) : List.of());
        }
        return kinds;
    }

    /**
     * Simplifies a step to the form in which {@link #alphabet} lists it. That removes a race, in which another CPU
     * accesses memory or holds a lock. And if any allocation for saving tags is to fail, all of them now fail.
     */
    public static Op basicFormOf(Op step) {
        Op withoutRace = Raced.withoutRace(step);
        if (withoutRace instanceof SavesTags save && save.tagalloc().injects()) {
            return save.withTagalloc(Op.Alloc.FAILS);
        }
        return withoutRace;
    }

    // ---- variants

    public Preset withBounds(Bounds value) {
        return new Preset(name, description, value, paths, disabled);
    }

    /** This preset with another model of CPU, under the same name. */
    public Preset withCpu(Cpu cpu) {
        return withBounds(bounds.withProfile(bounds.profile().withCpu(cpu)));
    }

    /**
     * This preset tied to one model of CPU. The name gets the CPU as a suffix: {@code contpte+zap} becomes
     * {@code contpte+zap@bbml3} for a CPU with break-before-make level 3.
     */
    public Preset restrictedToCpu(Cpu cpu) {
        return new Preset(name + "@" + cpu.text(), description, bounds, paths, disabled).withCpu(cpu);
    }

    /**
     * Whether the CPU is still to be chosen. CPUs differ only for contpte, so this is true if the preset has contpte
     * and its name has no CPU suffix.
     */
    public boolean runsOnAnyCpu() {
        return hasContpte() && !name.contains("@" + bounds.profile().cpu().text());
    }

    public Preset withoutRaces() {
        Set<String> alsoRaces = new HashSet<>(disabled);
        alsoRaces.add(Raced.ARGUMENT);
        return new Preset(name, description, bounds, paths, alsoRaces);
    }

    /** Whether a search adds racing memory accesses to the steps. These are modelled only for contpte. */
    public boolean hasRaces() {
        return hasContpte() && !disabled.contains(Raced.ARGUMENT);
    }

    private boolean hasContpte() {
        return bounds.cont() > 1;
    }

    // ---- what the name says

    /** The part of the name before the first dash, such as {@code tiny}. The whole name if it has no dash. */
    public String family() {
        int dash = name.indexOf('-');
        return dash < 0 ? name : name.substring(0, dash);
    }

    /**
     * The features of a generated or enlarged preset, read from its name: {@code swap+fork} has two. Empty for a
     * hand-written preset.
     */
    public List<String> features() {
        return Features.namedInPreset(name);
    }

    /** The rule by which this preset was enlarged from a smaller one, read from its name. Null if there is none. */
    public @Nullable Widening widening() {
        return Widening.in(name);
    }

    /** Whether the preset is small enough for an exhaustive search: a {@code tiny} preset, or a generated one. */
    public boolean isTiny() {
        return family().equals("tiny") || !features().isEmpty();
    }

    /** Whether a search also tries each bulk call on each range, in every state. */
    public boolean triesBulkCalls() {
        return family().equals(BULK);
    }

    // ---- how a disabled argument value is written

    /** Formats the value that {@code op} has for one argument as an entry of {@link #disabled}: {@code mmap len=2}. */
    public static String formatArgument(OpKind kind, OpKind.Arg arg, Op op) {
        return disabledEntry(kind, arg, arg.of(op));
    }

    private static String disabledEntry(OpKind kind, OpKind.Arg arg, @Nullable Object value) {
        return kind.name() + " " + arg.name() + "=" + formatValue(value);
    }

    /**
     * Formats an argument's value for {@link #disabled}: a boolean as yes or no, null as none, the rest in lower case.
     */
    static String formatValue(@Nullable Object value) {
        if (value instanceof Boolean b) {
            return b ? "yes" : "no";
        }
        return Objects.toString(value, "none").toLowerCase(Locale.ROOT);
    }
}
