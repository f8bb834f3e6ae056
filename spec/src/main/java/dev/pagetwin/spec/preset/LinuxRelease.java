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
 * The swap and large folio operations that each Linux release lacks. The specification allows the behaviour of all
 * releases. A suffix in a preset's name, as in {@code tiny-large-swap-in@linux-7.3}, disables the operations that one
 * release lacks.
 *
 * <p>Each constant lists the release's name, and then what the release lacks: whole operations ({@code large-reuse}),
 * or one value of an argument ({@code split into=2}, a split into folios of order 2).
 */
public enum LinuxRelease {
    /**
     * No PTE batches, and no swap-in or reuse of large folios. A read fault always maps a swapped-in page read-only. A
     * split always gives order-0 folios, and never replaces a page with the zero page.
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
    /**
     * Large folios are swapped in only with swap cache bypass. No reuse of large folios, no uneven splits, and no PTE
     * batches in mremap and mprotect.
     */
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
    private final Set<String> lacking;

    /** The operations that {@link #lacking} mentions, which make {@link #supports} faster. */
    private final Set<String> restrictedOperations;

    LinuxRelease(String text, String... lacking) {
        this.text = text;
        this.lacking = Set.of(lacking);
        this.restrictedOperations =
                Stream.of(lacking).map(row -> row.split(" ")[0]).collect(Collectors.toSet());
    }

    /** A release that lacks everything that a later release lacks, and some more operations. */
    LinuxRelease(String text, LinuxRelease later, String... alsoLacking) {
        this(text, Stream.concat(later.lacking.stream(), Stream.of(alsoLacking)).toArray(String[]::new));
    }

    /** The name in a preset's suffix, such as {@code linux-6.12}. */
    public String text() {
        return text;
    }

    static @Nullable LinuxRelease named(String text) {
        return Stream.of(values())
                .filter(release -> release.text.equals(text))
                .findFirst()
                .orElse(null);
    }

    /** The release of a kernel with this {@code uname -r}, or null if the model does not follow it. */
    public static @Nullable LinuxRelease ofKernel(String uname) {
        // For example, 6.12.5-rc1 becomes 6.12.
        String majorAndMinor = uname.replaceFirst("^(\\d+\\.\\d+).*", "$1");
        return named("linux-" + majorAndMinor);
    }

    public boolean supports(Op op) {
        OpKind kind = Ops.kindOf(op);
        if (!restrictedOperations.contains(kind.name())) {
            return true;
        }
        return !lacking.contains(kind.name())
                && kind.args().stream().noneMatch(arg -> lacking.contains(Preset.formatArgument(kind, arg, op)));
    }

    static @Nullable Preset restrict(Preset preset, String text) {
        LinuxRelease release = named(text);
        return release == null ? null : release.restrict(preset);
    }

    private Preset restrict(Preset preset) {
        Profile original = preset.bounds().profile();
        // The operation flush-slot drains the swap slot cache, so a release without it has no such cache.
        boolean hasSlotCache = original.slotCache() && !lacking.contains("flush-slot");
        Profile releaseProfile = new Profile(
                original.save(), hasSlotCache, original.device(), original.scrub(), original.claim(), original.cpu());
        Set<String> disabled = new HashSet<>(preset.disabled());
        disabled.addAll(lacking);
        return new Preset(
                preset.name() + "@" + text,
                preset.description(),
                preset.bounds().withProfile(releaseProfile),
                preset.paths(),
                Set.copyOf(disabled));
    }
}
