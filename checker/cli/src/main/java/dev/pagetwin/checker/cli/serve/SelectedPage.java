package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The page of memory near which the live page offers steps. */
public record SelectedPage(Machine machine, MmId mm, Va va) {
    /** If the machine has at most this many addresses, all of them count as near. */
    private static final int FEW_ADDRESSES = 4;

    /** The page with this name, such as {@code A v0}. If there is none, the page that a step has used last. */
    static SelectedPage namedOrLastUsed(String name, Machine machine, List<Op> steps) {
        return allPages(machine).stream()
                .filter(page -> page.name().equals(name))
                .findFirst()
                .orElseGet(() -> lastUsed(machine, steps));
    }

    private static SelectedPage lastUsed(Machine machine, List<Op> steps) {
        for (Op op : steps.reversed()) {
            List<OpKind.Arg> args = Ops.kindOf(op).args();
            if (args.size() > 1
                    && args.get(0).of(op) instanceof MmId owner
                    && args.get(1).of(op) instanceof Va address) {
                return new SelectedPage(machine, owner, address);
            }
        }
        return new SelectedPage(machine, MmId.of(0), Va.of(0));
    }

    /** Every page that can be selected: each address of each process. */
    static List<SelectedPage> allPages(Machine machine) {
        List<SelectedPage> pages = new ArrayList<>();
        for (MmId owner : machine.bounds().mmIds()) {
            machine.bounds().vaIds().forEach(address -> pages.add(new SelectedPage(machine, owner, address)));
        }
        return pages;
    }

    public String name() {
        return mm + " " + va;
    }

    /** The process that a fork would create. If the machine has no room for another, returns the selected process. */
    public MmId nextChild() {
        return machine.bounds().mmIds().stream()
                .filter(id -> !machine.alive(id))
                .findFirst()
                .orElse(mm);
    }

    /**
     * Appends default values, such as {@code mm=A va=v0}, for the arguments that the user has omitted from a typed
     * command. The default for {@code mm} is the selected process, and for {@code va} the selected address. The default
     * for fork's {@code child} is {@link #nextChild}, and for mremap's {@code to} it is {@link #unmappedAddress}.
     *
     * @param accepted the names of the arguments that the typed command takes
     * @param defaultable the arguments to fill in, from among {@code mm}, {@code va}, {@code child} and {@code to}
     */
    public String appendDefaultArguments(String line, List<String> accepted, String... defaultable) {
        Map<String, Id> values = Map.of("mm", mm, "va", va, "child", nextChild(), "to", unmappedAddress());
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
    public Va unmappedAddress() {
        for (int index = 0; index < machine.bounds().vas(); index += folioPages()) {
            Va address = Va.of(index);
            boolean hasVma = machine.mms().any(space -> space.vmas().has(address));
            if (!address.equals(folioStart()) && !hasVma) {
                return address;
            }
        }
        return va;
    }

    /** The selected address, then the start of its folio, an {@link #unmappedAddress}, and some neighbours. */
    public List<Va> nearbyAddresses() {
        Set<Va> addresses = new LinkedHashSet<>(List.of(va, folioStart(), unmappedAddress()));
        if (machine.bounds().vas() <= FEW_ADDRESSES) {
            addresses.addAll(machine.bounds().vaIds());
        } else if (machine.bounds().inRange(va, /* len= */ 2)) {
            // The next address exists. Add it, because reclaim and migration go through a folio PTE by PTE.
            addresses.add(va.plus(1));
        }
        // Add the start of one more VMA, since the implementation under test may confuse two mappings.
        machine.bounds().vaIds().stream()
                .filter(other -> !addresses.contains(other) && beginsVma(other))
                .findFirst()
                .ifPresent(addresses::add);
        return List.copyOf(addresses);
    }

    /** Whether a VMA begins at this address in any process. */
    private boolean beginsVma(Va address) {
        return machine.mms().any(space -> beginsVma(space, address));
    }

    private static boolean beginsVma(Mm space, Va address) {
        if (!space.vmas().has(address)) {
            return false;
        }
        // The attributes of a VMA are stored for each page, so a VMA begins where the attributes change.
        return address.index() == 0
                || !Objects.equals(space.vmas().get(address), space.vmas().get(address.plus(-1)));
    }

    /** The same page in a later state. */
    public SelectedPage inState(Machine later) {
        return new SelectedPage(later, mm, va);
    }
}
