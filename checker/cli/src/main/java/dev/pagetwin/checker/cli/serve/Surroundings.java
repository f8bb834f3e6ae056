package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.diagram.PagePlace;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.script.steps.StepCandidates;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The page of memory that the user has selected in the browser's step-by-step view of a run, and the steps that are
 * "near" it.
 *
 * <p>A step is one atomic kernel operation with its arguments. The modelled machine has far too many possible steps to
 * offer or to search them all, and most are alike: one free page frame is as good as the next. So this class picks a
 * few values for each kind of argument: the selected address and its neighbours, the frames and swap slots behind them,
 * and some free frames and slots. {@link #steps} combines these values into steps.
 *
 * @param machine the current state of the specification
 * @param mm the process of the selected page
 * @param va the virtual address of the selected page
 */
public record Surroundings(Machine machine, MmId mm, Va va) {
    /** If the machine has at most this many addresses, all of them count as near. The same holds for folios. */
    private static final int SMALL_MACHINE = 4;

    /** The most folios, and the most slots, that count as near although no near address leads to them. */
    private static final int MAX_EXTRA_VALUES = 4;

    /**
     * Selects the page with this name, such as {@code A v0} for address v0 of process A. For an empty name, selects the
     * page at which the run has failed, or, if the run has not failed, the last page that was an argument of a step.
     *
     * @throws BadInput if the machine has no such page
     */
    static Surroundings of(ChosenRun run, String name) {
        if (name.isEmpty()) {
            return run.hasFailed() ? ofFailure(run) : lastUsed(run);
        }
        return all(run.machine()).stream()
                .filter(page -> page.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new BadInput("page: found '" + name + "', expected one such as 'A v0'"));
    }

    /** Guesses which page a failure concerns. The clues are tried from the strongest to the weakest. */
    private static Surroundings ofFailure(ChosenRun run) {
        RecordedRun recording = run.recording();
        // A RecordedRun.Frame is the snapshot after one step, not a page frame.
        RecordedRun.Frame end = recording.after(recording.lastStep());
        int previousStep = Math.max(recording.firstStep(), end.step() - 1);
        Machine before = recording.after(previousStep).spec().machine();
        Divergence failure = run.divergence();
        // A failure lists the differences between the specification and the implementation. This predicate tests
        // whether the first difference concerns the object with a given name, such as the process A or the address v0.
        Predicate<String> isInFirstDifference = symbol -> !failure.differences().isEmpty()
                && failure.differences().get(0).place().mentions(symbol);
        // A contpte block is a group of adjacent PTEs that share a TLB entry. The block is torn if only some of its
        // PTEs have the bit PTE_CONT.
        Predicate<Surroundings> hasTornContpteBlock = page -> Projection.isTorn(end, page.mm, page.va);
        Predicate<Surroundings> addressDiffers =
                page -> isInFirstDifference.test(page.mm.symbol()) && isInFirstDifference.test(page.va.symbol());
        Predicate<Surroundings> frameOrSlotDiffers =
                page -> page.frameAndSlot(page.machine).stream().anyMatch(isInFirstDifference);
        Predicate<Surroundings> formerFrameOrSlotDiffers =
                page -> page.frameAndSlot(before).stream().anyMatch(isInFirstDifference);
        Predicate<Surroundings> movedInLastStep =
                page -> !page.frameAndSlot(page.machine).equals(page.frameAndSlot(before));
        List<Predicate<Surroundings>> clues = List.of(
                hasTornContpteBlock, addressDiffers, frameOrSlotDiffers, formerFrameOrSlotDiffers, movedInLastStep);

        // If several pages fit a clue, prefer the page that was last an argument of a step, so put that page first.
        Surroundings last = lastUsed(run);
        List<Surroundings> pages = new ArrayList<>(List.of(last));
        pages.addAll(all(run.machine()));
        for (Predicate<Surroundings> clue : clues) {
            for (Surroundings page : pages) {
                if (clue.test(page)) {
                    return page;
                }
            }
        }
        return last;
    }

    /** The names of this page's frame and swap slot in a state, with "null" for a missing frame or slot. */
    private List<String> frameAndSlot(Machine state) {
        PagePlace place = PagePlace.of(state, mm, va);
        return List.of(String.valueOf(place.frame()), String.valueOf(place.slot()));
    }

    /**
     * The page of the last step whose first arguments are a process and an address, or else the machine's first page.
     */
    private static Surroundings lastUsed(ChosenRun run) {
        Surroundings last = new Surroundings(run.machine(), MmId.of(0), Va.of(0));
        for (Op op : run.ops()) {
            List<OpKind.Arg> args = Ops.kindOf(op).args();
            // Arg.of(op) is the value that the argument has in this step.
            if (args.size() > 1
                    && args.get(0).of(op) instanceof MmId owner
                    && args.get(1).of(op) instanceof Va address) {
                last = new Surroundings(run.machine(), owner, address);
            }
        }
        return last;
    }

    /** Every page that can be selected: each address of each process. */
    static List<Surroundings> all(Machine machine) {
        List<Surroundings> pages = new ArrayList<>();
        for (MmId owner : machine.bounds().mmIds()) {
            machine.bounds().vaIds().forEach(address -> pages.add(new Surroundings(machine, owner, address)));
        }
        return pages;
    }

    String name() {
        return mm + " " + va;
    }

    /** The process that a fork would create, or the selected process if all processes exist. */
    public MmId child() {
        return machine.bounds().mmIds().stream()
                .filter(id -> !machine.alive(id))
                .findFirst()
                .orElse(mm);
    }

    /**
     * Appends default values, such as {@code mm=A va=v0}, for the arguments that the user has omitted from a typed
     * command. The defaults are the selected process and address, the {@link #child} for a fork, and the {@link #hole}
     * as the target ({@code to}) of mremap.
     *
     * @param accepted the names of the arguments that the typed command takes
     * @param defaultable the arguments to fill in, from among {@code mm}, {@code va}, {@code child} and {@code to}
     */
    public String complete(String line, List<String> accepted, String... defaultable) {
        Map<String, Id> values = Map.of("mm", mm, "va", va, "child", child(), "to", hole());
        StringBuilder complete = new StringBuilder(line);
        for (String name : defaultable) {
            if (accepted.contains(name) && !line.contains(" " + name + "=")) {
                complete.append(" " + name + "=" + values.get(name));
            }
        }
        return complete.toString();
    }

    /** The number of pages in the largest folio that the machine can map. */
    public int folioPages() {
        int pagesOfLargestOrder = 1 << machine.bounds().order();
        int addressesPerProcess = machine.bounds().vas();
        return Math.min(pagesOfLargestOrder, addressesPerProcess);
    }

    /** The selected address, aligned down to the size of the largest folio. */
    public Va folioStart() {
        return Va.of(va.index() - va.index() % folioPages());
    }

    /**
     * Where mremap can move the page or its folio: the first address that is aligned for a folio, lies outside the
     * selected folio, and has no VMA in any process. Without such an address, returns the selected address.
     */
    public Va hole() {
        for (int index = 0; index < machine.bounds().vas(); index += folioPages()) {
            Va address = Va.of(index);
            if (!address.equals(folioStart())
                    && !machine.mms().any(space -> space.vmas().has(address))) {
                return address;
            }
        }
        return va;
    }

    /** The near addresses: first the selected one, then its folio's start, a {@link #hole}, and some neighbours. */
    public List<Va> addresses() {
        Set<Va> addresses = new LinkedHashSet<>(List.of(va, folioStart(), hole()));
        if (machine.bounds().vas() <= SMALL_MACHINE) {
            addresses.addAll(machine.bounds().vaIds());
        } else if (machine.bounds().inRange(va, /* len= */ 2)) {
            // The next address exists. Add it, because reclaim and migration go through a folio PTE by PTE.
            addresses.add(va.plus(1));
        }
        // Add the start of one more VMA, since a design may confuse two mappings.
        machine.bounds().vaIds().stream()
                .filter(other -> !addresses.contains(other) && beginsVma(other))
                .findFirst()
                .ifPresent(addresses::add);
        return List.copyOf(addresses);
    }

    /** Whether a VMA begins at this address in any process. */
    private boolean beginsVma(Va address) {
        return machine.mms().any(space -> {
            if (!space.vmas().has(address)) {
                return false;
            }
            // The attributes of a VMA are stored for each page, so a VMA begins where the attributes change.
            return address.index() == 0
                    || !Objects.equals(space.vmas().get(address), space.vmas().get(address.plus(-1)));
        });
    }

    /**
     * The possible steps near the page. A kind of operation, such as mremap, may have no possible step. The list then
     * holds one impossible step of that kind, which comes closest to being possible. The browser shows why that step is
     * refused.
     */
    List<Op> steps() {
        List<Op> steps = new ArrayList<>();
        // Many operations have the same arguments, so the values of each are computed only once.
        Map<String, List<@Nullable Object>> values = new HashMap<>();
        for (OpKind kind : Ops.KINDS) {
            StepCandidates candidates = StepCandidates.of(kind, arg -> {
                String signature = arg.name() + arg.type() + arg.nullable();
                return values.computeIfAbsent(signature, key -> valuesOf(arg));
            });
            steps.addAll(candidates.possibleOrNearest(machine));
        }
        return steps;
    }

    /** The same page in a later state. */
    Surroundings in(Machine later) {
        return new Surroundings(later, mm, va);
    }

    /**
     * The values to try for an argument, the most usual first. These are the {@link #preferred} values that are legal
     * on this machine, and null if the argument is optional.
     */
    private List<@Nullable Object> valuesOf(OpKind.Arg arg) {
        List<@Nullable Object> legalValues = arg.domain(machine.bounds());
        List<? extends Object> preferred = preferred(arg);
        if (preferred.isEmpty()) {
            return legalValues;
        }
        List<@Nullable Object> values = new ArrayList<>();
        for (Object value : new LinkedHashSet<Object>(preferred)) {
            if (legalValues.contains(value)) {
                values.add(value);
            }
        }
        if (arg.nullable()) {
            values.add(null);
        }
        return values;
    }

    /** The few values that are worth trying for an argument. An empty list means that all its values are tried. */
    private List<? extends Object> preferred(OpKind.Arg arg) {
        if (arg.type() == Va.class) {
            return addresses();
        }
        if (arg.type() == Pfn.class) {
            return frames();
        }
        return switch (arg.name()) {
            case "slot" -> slots();
            // The offset in the shmem file.
            case "off" -> List.of(offset());
            case "len", "size" -> List.of(1, folioPages());
            case "order" -> List.of(machine.bounds().order());
            // 1 comes first, since a new page already holds 0.
            case "tag", "data" -> List.of(1, 0);
            // A granule is the part of a page that one memory tag covers.
            case "granule" -> List.of(0);
            case "objects", "at" -> List.of(1);
            case "write", "mte" -> List.of(true, false);
            case "prot" -> List.of(Prot.RW, Prot.RO, Prot.NONE);
            default -> List.of();
        };
    }

    /** The offset in the shmem file that the page maps, or else offset 0. */
    private Offset offset() {
        Offset mapped = machine.alive(mm) ? machine.offset(mm, va) : null;
        return mapped == null ? Offset.of(0) : mapped;
    }

    /** The frame and swap slot behind each near address in each process, with the selected page first. */
    private List<PagePlace> places() {
        List<PagePlace> places = new ArrayList<>(List.of(PagePlace.of(machine, mm, va)));
        for (MmId owner : machine.mms().keys()) {
            addresses().forEach(address -> places.add(PagePlace.of(machine, owner, address)));
        }
        return places;
    }

    /**
     * The near page frames: the folios at the near addresses, a few unmapped folios, a few free frames, and a frame
     * that is unavailable for data.
     */
    private List<Pfn> frames() {
        List<Pfn> frames = new ArrayList<>();
        for (PagePlace place : places()) {
            Pfn frame = place.frame();
            if (frame != null) {
                // Steps name a folio by its first frame, the head.
                frames.add(machine.head(frame));
            }
        }
        // Add folios that no address leads to, or all folios of a small machine.
        machine.folios().keys().stream()
                .filter(head -> machine.folios().size() <= SMALL_MACHINE || machine.mappingsOfFolio(head) == 0)
                .limit(MAX_EXTRA_VALUES)
                .forEach(frames::add);
        List<Pfn> free = machine.bounds().pfns().stream()
                .filter(frame -> machine.free(frame) && !machine.unavailableForData(frame))
                .toList();
        // Add free frames that can have memory tags.
        frames.addAll(
                pickForPageAndFolio(free.stream().filter(machine::taggable).toList()));
        // Add one free frame inside a block of tag storage. Such a block holds either data or other frames' tags.
        free.stream()
                .filter(frame -> machine.blockAround(frame) != null)
                .limit(1)
                .forEach(frames::add);
        // Add a frame that must not hold data, to test that the design refuses it.
        machine.bounds().pfns().stream()
                .filter(machine::unavailableForData)
                .limit(1)
                .forEach(frames::add);
        return frames;
    }

    /**
     * The near swap slots: the slots of the near addresses, a few allocated slots that no swap entry refers to, and
     * free slots of each device.
     */
    private List<SlotId> slots() {
        List<SlotId> slots = new ArrayList<>();
        for (PagePlace place : places()) {
            SlotId slot = place.slot();
            if (slot != null) {
                slots.add(slot);
            }
        }
        Predicate<SlotId> isFree = slot -> machine.slot(slot).state() == SlotState.FREE;
        machine.bounds().slotIds().stream()
                .filter(slot -> !isFree.test(slot) && machine.users(slot) == 0)
                .limit(MAX_EXTRA_VALUES)
                .forEach(slots::add);
        for (SwapDeviceId device : machine.bounds().deviceIds()) {
            slots.addAll(pickForPageAndFolio(
                    machine.bounds().slotsOf(device).stream().filter(isFree).toList()));
        }
        return slots;
    }

    /**
     * Picks up to two frames or slots from a list of free ones in rising order. The first element of the list is picked
     * for a single page. For a large folio, the start of the first aligned range of enough free elements is picked too,
     * if there is such a range.
     */
    private <T extends Id> List<T> pickForPageAndFolio(List<T> free) {
        int lastOffset = folioPages() - 1;
        for (int i = 0; i + lastOffset < free.size(); i++) {
            int start = free.get(i).index();
            boolean isAligned = start % folioPages() == 0;
            boolean isContiguous = free.get(i + lastOffset).index() == start + lastOffset;
            if (isAligned && isContiguous) {
                return List.of(free.get(0), free.get(i));
            }
        }
        return free.subList(0, Math.min(1, free.size()));
    }
}
