package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks the implementation's PTE writes and TLB flushes against the core {@link ContpteBlocks}. Unlike the other ties,
 * it runs the implementation, because the full specification has no {@code PTE_CONT}.
 *
 * <p>It shows that the writes are safe, not that they do what was asked: a fold that wrongly changes a page or
 * permissions passes if the block's PTEs agree afterwards. The search also does not see:
 *
 * <ul>
 *   <li>PMD mappings, and PTEs that are not valid, such as swap entries and {@code PROT_NONE};
 *   <li>what a read of a PTE returns, with or without the lock;
 *   <li>whether the dirty bit of a removed PTE is passed on to its folio, which is the job of the kernel's generic
 *       code;
 *   <li>whether the TLB is flushed after the permissions of a valid PTE change, since the core's TLB has no
 *       permissions;
 *   <li>the states in the middle of a loop over a folded block, because the core does the whole loop in one step;
 *   <li>the contents of a TLB. The implementation has no TLB, so the core's step {@code walk}, which fills it, is never
 *       taken.
 * </ul>
 */
public final class ContpteTieModel extends TieModel {
    /** Counts the operations during which another CPU has set a bit in a PTE. */
    static final String RACED = "raced transitions";

    static final List<String> COUNTERS = Stream.concat(CoreStep.namesOf(ContpteBlocks.class).stream(), Stream.of(RACED))
            .toList();

    private final Design design;

    /** @throws IllegalArgumentException unless this search {@link #covers} the preset */
    public ContpteTieModel(Preset preset, Design design) {
        super(
                ExplorationSettings.wholePreset(preset, design, /* symmetry= */ false),
                ContpteBlocks.class,
                covers(preset));
        this.design = design;
    }

    /** A CPU with break-before-make level 3 needs no flush at a fold, so the core's rules are too strict for it. */
    public static boolean covers(Preset preset) {
        Bounds bounds = preset.bounds();
        int ptesPerBlock = bounds.cont();
        return ptesPerBlock > 1 && bounds.profile().cpu().bbmLevel() < Cpu.BBM_WITHOUT_ABORTS;
    }

    @Override
    public String name() {
        return design.name() + " in " + settings.preset().name();
    }

    @Override
    public List<String> counters() {
        return COUNTERS;
    }

    @Override
    MachineExpander newExpander() {
        return new ContpteExpander(this, design);
    }
}
