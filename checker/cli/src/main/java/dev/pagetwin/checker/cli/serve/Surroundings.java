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
 * The chosen page, and the values of arguments that concern it. All values would be too many to offer or to search: one
 * free frame is as good as the next.
 */
public record Surroundings(Machine machine, MmId mm, Va va) {
    /** With no more addresses or folios than this, all of them are near. */
    private static final int FEW = 4;

    /**
     * The page of this name, such as {@code A v0}. Without a name, the one at which the run has failed, or else the
     * last that a step has named.
     *
     * @throws BadInput if the machine has no such page
     */
    static Surroundings of(ChosenRun run, String name) {
        if (name.isEmpty()) {
            return run.hasFailed() ? ofFailure(run) : lastNamed(run);
        }
        return all(run.machine()).stream()
                .filter(page -> page.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new BadInput("page: found '" + name + "', expected one such as 'A v0'"));
    }

    /**
     * A page with a torn contpte block, or else one that has a part in the first difference, or else one that the last
     * step changed.
     */
    private static Surroundings ofFailure(ChosenRun run) {
        RecordedRun recording = run.recording();
        RecordedRun.Frame end = recording.after(recording.lastStep());
        Machine before = recording
                .after(Math.max(recording.firstStep(), end.step() - 1))
                .spec()
                .machine();
        Divergence failure = run.divergence();
        Predicate<String> isNamed = symbol -> !failure.differences().isEmpty()
                && failure.differences().get(0).place().mentions(symbol);
        Surroundings last = lastNamed(run);
        List<Surroundings> pages = new ArrayList<>(List.of(last));
        pages.addAll(all(run.machine()));
        List<Predicate<Surroundings>> signs = List.of(
                page -> Projection.isTorn(end, page.mm, page.va),
                page -> isNamed.test(page.mm.symbol()) && isNamed.test(page.va.symbol()),
                page -> page.frameAndSlot(page.machine).stream().anyMatch(isNamed),
                page -> page.frameAndSlot(before).stream().anyMatch(isNamed),
                page -> !page.frameAndSlot(page.machine).equals(page.frameAndSlot(before)));
        return signs.stream()
                .flatMap(sign -> pages.stream().filter(sign).limit(1))
                .findFirst()
                .orElse(last);
    }

    private List<String> frameAndSlot(Machine state) {
        PagePlace place = PagePlace.of(state, mm, va);
        return List.of(String.valueOf(place.frame()), String.valueOf(place.slot()));
    }

    private static Surroundings lastNamed(ChosenRun run) {
        Surroundings last = new Surroundings(run.machine(), MmId.of(0), Va.of(0));
        for (Op op : run.ops()) {
            List<OpKind.Arg> args = Ops.kindOf(op).args();
            if (args.size() > 1
                    && args.get(0).of(op) instanceof MmId owner
                    && args.get(1).of(op) instanceof Va address) {
                last = new Surroundings(run.machine(), owner, address);
            }
        }
        return last;
    }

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

    /** The process that a fork would create, or the chosen one if all exist. */
    public MmId child() {
        return machine.bounds().mmIds().stream()
                .filter(id -> !machine.alive(id))
                .findFirst()
                .orElse(mm);
    }

    /** Adds each of the {@code wanted} arguments that a line takes but omits. */
    public String complete(String line, List<String> taken, String... wanted) {
        Map<String, Id> values = Map.of("mm", mm, "va", va, "child", child(), "to", hole());
        StringBuilder complete = new StringBuilder(line);
        for (String name : wanted) {
            if (taken.contains(name) && !line.contains(" " + name + "=")) {
                complete.append(" " + name + "=" + values.get(name));
            }
        }
        return complete.toString();
    }

    public int folioPages() {
        return Math.min(1 << machine.bounds().order(), machine.bounds().vas());
    }

    public Va folioStart() {
        return Va.of(va.index() / folioPages() * folioPages());
    }

    /** Where mremap can move the page or its folio: the first other aligned address without a VMA, if there is one. */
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

    /** The chosen address comes first. */
    public List<Va> addresses() {
        Set<Va> addresses = new LinkedHashSet<>(List.of(va, folioStart(), hole()));
        if (machine.bounds().vas() <= FEW) {
            addresses.addAll(machine.bounds().vaIds());
        } else if (machine.bounds().inRange(va, 2)) {
            // Reclaim and migration go through a folio PTE by PTE.
            addresses.add(va.plus(1));
        }
        // A design may confuse two mappings.
        machine.bounds().vaIds().stream()
                .filter(other -> !addresses.contains(other) && beginsVma(other))
                .findFirst()
                .ifPresent(addresses::add);
        return List.copyOf(addresses);
    }

    private boolean beginsVma(Va address) {
        return machine.mms()
                .any(space -> space.vmas().has(address)
                        && (address.index() == 0
                                || !Objects.equals(
                                        space.vmas().get(address), space.vmas().get(address.plus(-1)))));
    }

    /**
     * For each operation, its possible steps on or near the page; or else the one that comes nearest to being possible.
     */
    List<Op> steps() {
        List<Op> steps = new ArrayList<>();
        Map<String, List<@Nullable Object>> values = new HashMap<>();
        for (OpKind kind : Ops.KINDS) {
            StepCandidates candidates = StepCandidates.of(
                    kind,
                    arg -> values.computeIfAbsent(arg.name() + arg.type() + arg.nullable(), key -> valuesOf(arg)));
            steps.addAll(candidates.possibleOrNearest(machine));
        }
        return steps;
    }

    /** The same page in a later state. */
    Surroundings in(Machine later) {
        return new Surroundings(later, mm, va);
    }

    /** The values of an argument, the most usual first. */
    private List<@Nullable Object> valuesOf(OpKind.Arg arg) {
        List<@Nullable Object> domain = arg.domain(machine.bounds());
        List<? extends Object> preferred = preferred(arg);
        if (preferred.isEmpty()) {
            return domain;
        }
        List<@Nullable Object> values = new ArrayList<>();
        for (Object value : new LinkedHashSet<Object>(preferred)) {
            if (domain.contains(value)) {
                values.add(value);
            }
        }
        if (arg.nullable()) {
            values.add(null);
        }
        return values;
    }

    /** Empty if every value counts. */
    private List<? extends Object> preferred(OpKind.Arg arg) {
        if (arg.type() == Va.class) {
            return addresses();
        }
        if (arg.type() == Pfn.class) {
            return frames();
        }
        return switch (arg.name()) {
            case "slot" -> slots();
            case "off" -> List.of(offset());
            case "len", "size" -> List.of(1, folioPages());
            case "order" -> List.of(machine.bounds().order());
            case "tag", "data" -> List.of(1, 0);
            case "granule" -> List.of(0);
            case "objects", "at" -> List.of(1);
            case "write", "mte" -> List.of(true, false);
            case "prot" -> List.of(Prot.RW, Prot.RO, Prot.NONE);
            default -> List.of();
        };
    }

    private Offset offset() {
        Offset mapped = machine.alive(mm) ? machine.offset(mm, va) : null;
        return mapped == null ? Offset.of(0) : mapped;
    }

    private List<PagePlace> places() {
        List<PagePlace> places = new ArrayList<>(List.of(PagePlace.of(machine, mm, va)));
        for (MmId owner : machine.mms().keys()) {
            addresses().forEach(address -> places.add(PagePlace.of(machine, owner, address)));
        }
        return places;
    }

    /** The folios at the addresses, some that no PTE maps, and a free frame of each kind. */
    private List<Pfn> frames() {
        List<Pfn> frames = new ArrayList<>();
        for (PagePlace place : places()) {
            Pfn frame = place.frame();
            if (frame != null) {
                frames.add(machine.head(frame));
            }
        }
        machine.folios().keys().stream()
                .filter(head -> machine.folios().size() <= FEW || machine.mappingsOfFolio(head) == 0)
                .limit(FEW)
                .forEach(frames::add);
        List<Pfn> free = machine.bounds().pfns().stream()
                .filter(frame -> machine.free(frame) && !machine.unavailableForData(frame))
                .toList();
        frames.addAll(firstFree(free.stream().filter(machine::taggable).toList()));
        free.stream()
                .filter(frame -> machine.blockAround(frame) != null)
                .limit(1)
                .forEach(frames::add);
        // A design must refuse this one.
        machine.bounds().pfns().stream()
                .filter(machine::unavailableForData)
                .limit(1)
                .forEach(frames::add);
        return frames;
    }

    /** The slots at the addresses, some that no swap entry names, and free ones on each device. */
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
                .limit(FEW)
                .forEach(slots::add);
        for (SwapDeviceId device : machine.bounds().deviceIds()) {
            slots.addAll(firstFree(
                    machine.bounds().slotsOf(device).stream().filter(isFree).toList()));
        }
        return slots;
    }

    /** The first free frame or slot, and the first with room for a large folio. {@code free} is in rising order. */
    private <T extends Id> List<T> firstFree(List<T> free) {
        int last = folioPages() - 1;
        for (int i = 0; i + last < free.size(); i++) {
            int start = free.get(i).index();
            if (start % folioPages() == 0 && free.get(i + last).index() == start + last) {
                return List.of(free.get(0), free.get(i));
            }
        }
        return free.subList(0, Math.min(1, free.size()));
    }
}
