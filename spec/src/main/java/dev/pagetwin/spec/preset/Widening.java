package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The rules that make a preset slightly larger. Most presets have one swap slot and at most two processes, and so
 * cannot show a bug that needs more.
 *
 * <p>The wide preset allows every step that
 * the original allows. Its name is the original's with a prefix, as in {@code wide-3mms-swap+fork}. Each rule has a
 * goal: a state that only it can reach. Its search must find such a state.
 */
public enum Widening {
    /** For a preset that swaps and has one swap slot: adds a second slot, and a second page to fill it. */
    TWO_SLOTS("wide-2slots-", "two pages in swap at once"),

    /** For a preset with two processes: adds a third process. */
    THREE_MMS("wide-3mms-", "three live processes");

    /** The name of the group of wide presets that are searched exhaustively. */
    public static final String FAMILY = "wide";

    /**
     * The kernel paths that may work on the second page, if there is one. These paths fault a page in, migrate it,
     * and swap it out and in. Other paths may not name the second address, since two pages with every operation would
     * square the number of states. The exception is mprotect, if mmap cannot make a tagged VMA.
     */
    private static final Set<String> PATHS_OF_SECOND_PAGE =
            Set.of("mmap", "fault", "zero-page", "shmem", "migrate", "reclaim", "pageout", "swap-in", "unuse");

    private final String prefix;
    private final String goal;

    Widening(String prefix, String goal) {
        this.prefix = prefix;
        this.goal = goal;
    }

    public static @Nullable Widening in(String presetName) {
        for (Widening widening : values()) {
            if (presetName.startsWith(widening.prefix)) {
                return widening;
            }
        }
        return null;
    }

    /** The name of a wide preset's original; any other name stands for itself. */
    static String originalName(String presetName) {
        Widening widening = in(presetName);
        return widening == null ? presetName : presetName.substring(widening.prefix.length());
    }

    /** What a search of a wide preset must reach, such as "three live processes". */
    public String goal() {
        return goal;
    }

    /** The wide version of a preset, or null if this rule does not apply to the preset. */
    @Nullable
    Preset enlarge(Preset original) {
        if (!appliesTo(original)) {
            return null;
        }
        Bounds wider = widen(original.bounds());
        Set<String> disabled = new HashSet<>(original.disabled());
        if (wider.vas() > original.bounds().vas()) {
            disabled.addAll(disabledAtSecondAddress(original));
        }
        String description = original.description() + ", and " + goal;
        return new Preset(prefix + original.name(), description, wider, original.paths(), Set.copyOf(disabled));
    }

    private boolean appliesTo(Preset preset) {
        return switch (this) {
            case TWO_SLOTS -> preset.swapsOut() && preset.bounds().slots() == 1;
            case THREE_MMS -> preset.bounds().mms() == 2;
        };
    }

    private Bounds widen(Bounds bounds) {
        if (this == THREE_MMS) {
            return bounds.withSizes(/* newMms= */ 3, bounds.vas(), bounds.slots());
        }
        // The second slot needs a second page. If the preset has two processes, each has a page already. Otherwise a
        // second address is added. A second shmem page also needs a second offset in the file.
        int vas = bounds.mms() == 1 ? Math.max(2, bounds.vas()) : bounds.vas();
        Bounds wider = bounds.withSizes(bounds.mms(), vas, /* newSlots= */ 2);
        return bounds.offsets() == 1 ? wider.withOffsets(2) : wider;
    }

    /**
     * The argument values to disable when a preset gains a second page, at the address {@code v1}. No range may cover
     * both pages ({@code len=2}). An operation that the second page does not need may not use its address
     * ({@code va=v1}).
     */
    private static List<String> disabledAtSecondAddress(Preset original) {
        List<String> disabled = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (!original.enables(kind)) {
                continue;
            }
            for (OpKind.Arg arg : kind.args()) {
                if (arg.name().equals("len")) {
                    disabled.add(kind.name() + " len=2");
                }
                if (arg.name().equals("va") && !worksOnSecondPage(kind, original)) {
                    disabled.add(kind.name() + " va=v1");
                }
            }
        }
        return disabled;
    }

    private static boolean worksOnSecondPage(OpKind kind, Preset original) {
        // If mmap cannot make a tagged VMA, the second page needs mprotect to get one.
        boolean needsMprotectForTags = original.disabled().contains("mmap mte=yes");
        return PATHS_OF_SECOND_PAGE.contains(kind.codePath())
                || (needsMprotectForTags && kind.codePath().equals("mprotect"));
    }

    public boolean goalIsReachedIn(Machine m) {
        return switch (this) {
            case TWO_SLOTS -> hasTwoPagesInSwap(m);
            case THREE_MMS -> m.mms().keys().size() >= 3;
        };
    }

    /** Whether two tagged pages with different contents are in different swap slots, and neither is in memory. */
    private static boolean hasTwoPagesInSwap(Machine m) {
        List<UserPage> swapped = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.bounds().vaIds()) {
                UserPage page = new UserPage(m, mm, va);
                if (page.slot() != null && page.frame() == null && page.vmaIs(Vma::mte)) {
                    swapped.add(page);
                }
            }
        }
        for (UserPage first : swapped) {
            for (UserPage second : swapped) {
                if (!Objects.equals(first.slot(), second.slot()) && first.differsFrom(second)) {
                    return true;
                }
            }
        }
        return false;
    }
}
