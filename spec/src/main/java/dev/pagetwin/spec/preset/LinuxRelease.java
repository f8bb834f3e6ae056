package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The swap and large folio operations that a Linux release lacks. The specification allows the behaviour of all
 * releases; {@code tiny-large-swap-in@linux-7.3} restricts a preset to one.
 */
public enum LinuxRelease {
    /**
     * No PTE batches, no swap-in or reuse of large folios, and a read swaps in read-only. Splits go to order 0 and
     * never remap to the zero page.
     */
    LINUX_6_1(
            "linux-6.1",
            "large-swap-in.read",
            "large-swap-in.map",
            "writable-swap-in",
            "large-reuse",
            "zero-page.remap",
            "batch.fork",
            "batch.zap",
            "batch.move",
            "batch.protect",
            "batch.discard",
            "split into=2",
            "split into=3",
            "split into=4",
            "split into=5",
            "split into=6",
            "split into=7",
            "split into=8",
            "split uneven=yes"),
    /** The first release with MTE. It lacks what 6.1 lacks, and a fault sets the PTE before it frees the slot. */
    LINUX_5_10("linux-5.10", LINUX_6_1, "swap-in-free.slot", "swap-in-free.set-pte"),
    /** Large folio swap-in only with swap cache bypass. No reuse of large folios, no uneven splits, and no
     * PTE batches in mremap and mprotect. */
    LINUX_6_12(
            "linux-6.12",
            "large-swap-in.read bypass=no",
            "large-reuse",
            "split uneven=yes",
            "batch.move",
            "batch.protect"),
    /** No swap cache bypass and no swap slot cache. A fault sets the PTE before it frees the slot. */
    LINUX_7_3(
            "linux-7.3",
            "swap-in.read bypass=yes",
            "large-swap-in.read bypass=yes",
            "flush-slot",
            "swap-in-free.slot",
            "swap-in-free.set-pte");

    private final String text;
    private final Set<String> never;

    /** The names of the operations in {@link #never}, which spare most steps a look at their arguments. */
    private final Set<String> restricted;

    /** @param never the disabled operations, in the format of {@link Preset#frozen} */
    LinuxRelease(String text, String... never) {
        this.text = text;
        this.never = Set.of(never);
        this.restricted = Stream.of(never).map(row -> row.split(" ")[0]).collect(Collectors.toSet());
    }

    LinuxRelease(String text, LinuxRelease later, String... alsoNever) {
        this(text, Stream.concat(later.never.stream(), Stream.of(alsoNever)).toArray(String[]::new));
    }

    /** The name in a preset's suffix, such as {@code linux-6.12}. */
    public String text() {
        return text;
    }

    /** The release with this text, or null. */
    static @Nullable LinuxRelease named(String text) {
        return Stream.of(values())
                .filter(release -> release.text.equals(text))
                .findFirst()
                .orElse(null);
    }

    /** The release of a kernel with this {@code uname -r}, or null if the model does not follow it. */
    public static @Nullable LinuxRelease ofKernel(String uname) {
        return named("linux-" + uname.replaceFirst("^(\\d+\\.\\d+).*", "$1"));
    }

    /** Whether this release has the operation. */
    public boolean takes(Op op) {
        OpKind kind = Ops.kindOf(op);
        if (!restricted.contains(kind.name())) {
            return true;
        }
        return !never.contains(kind.name())
                && kind.args().stream().noneMatch(arg -> never.contains(Preset.text(kind, arg, op)));
    }

    /** The preset restricted to the named release, or null if the release is unknown. */
    static @Nullable Preset held(Preset preset, String text) {
        LinuxRelease release = named(text);
        return release == null ? null : release.held(preset);
    }

    private Preset held(Preset preset) {
        Profile generic = preset.bounds().profile();
        boolean waits = generic.slotCache() && !never.contains("flush-slot");
        Profile own =
                new Profile(generic.save(), waits, generic.device(), generic.scrub(), generic.claim(), generic.cpu());
        Set<String> frozen = new HashSet<>(preset.frozen());
        frozen.addAll(never);
        return new Preset(
                preset.name() + "@" + text,
                preset.theme(),
                preset.bounds().withProfile(own),
                preset.paths(),
                Set.copyOf(frozen));
    }
}
