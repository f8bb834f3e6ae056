package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Says what the events of a step were and should have been, at the first place where they break a monitor. */
final class MonitorFindings {
    private static final int MAX_NAMED = 6;

    private final StepSnapshot after;
    private final Bounds bounds;
    private final MmId mm;

    /** The step's events, without those in the page tables of other processes. */
    private final List<HardwareEvent> events;

    private MonitorFindings(StepSnapshot after, MmId mm) {
        this.after = after;
        this.bounds = after.spec().machine().bounds();
        this.mm = mm;
        this.events = after.events().stream()
                .filter(event -> processOf(event) == null || mm.equals(processOf(event)))
                .toList();
    }

    /**
     * Null if the events keep the rule.
     *
     * @param actor the process that has taken the step
     */
    static @Nullable FoundAndExpected of(Monitor monitor, Machine before, StepSnapshot after, MmId actor) {
        // A monitor names an address, but not its process. So it is run for one process at a time.
        List<MmId> processes = Stream.concat(Stream.of(actor), before.bounds().mmIds().stream())
                .distinct()
                .toList();
        for (MmId mm : processes) {
            MonitorFindings findings = new MonitorFindings(after, mm);
            Checks checks = new Checks();
            monitor.judge(before, findings.events, checks);
            if (!checks.broken().isEmpty()) {
                return findings.at(monitor.name(), checks.broken().getFirst().parts());
            }
        }
        return null;
    }

    private static @Nullable MmId processOf(HardwareEvent event) {
        return switch (event) {
            case PteWritten write -> write.mm();
            case Flushed flush -> flush.mm();
            case BlockAfterStep block -> block.mm();
            default -> null;
        };
    }

    private @Nullable FoundAndExpected at(String rule, List<Object> place) {
        Object first = place.isEmpty() ? mm : place.getFirst();
        if (first instanceof Va va) {
            return rule.startsWith("ContpteBlock") ? inBlock(rule, va) : inPte(rule, va);
        }
        if (first instanceof Pfn page) {
            return inFrame(rule, page, place.getLast());
        }
        return rule.equals("NoSleepUnderSpinlock")
                ? new FoundAndExpected(
                        TimelineKind.call(mm), "a call that may sleep, in atomic context", "no such call")
                : null;
    }

    private @Nullable FoundAndExpected inFrame(String rule, Pfn page, Object detail) {
        return switch (rule) {
            case "FlagAfterTags" ->
                new FoundAndExpected(
                        TimelineKind.PAGE.of(page),
                        events.contains(new HardwareEvent.TagsWritten(page))
                                ? "PG_mte_tagged set before the tags are written"
                                : "PG_mte_tagged set, and no tags written",
                        "the tags first, and then the flag");
            case "TagsAreWrittenInStorage" ->
                new FoundAndExpected(
                        TimelineKind.PAGE.of(page),
                        "a write of tags while no tag storage is reserved",
                        "a reservation before the write");
            case "CachesAreCleanAtChangeOfUse" ->
                new FoundAndExpected(
                        TimelineKind.tagBlock(page),
                        "dirty cache lines with " + detail + " when the block changes its use",
                        "clean caches");
            default -> null;
        };
    }

    private @Nullable FoundAndExpected inPte(String rule, Va va) {
        TimelineKind.Key pte = TimelineKind.address(mm, va);
        return switch (rule) {
            case "BreakBeforeMake" ->
                new FoundAndExpected(
                        pte, history(va), "a clear and a flush of " + extent(va) + " in every TLB, before the new PTE");
            case "NoStaleTranslation" -> new FoundAndExpected(pte, history(va), "a flush of the old PTE in every TLB");
            case "AgedPteIsFlushed" -> new FoundAndExpected(pte, history(va), "a flush after the PTE is made old");
            case "DirtyForHardware" ->
                new FoundAndExpected(
                        pte, "writable and dirty, but read-only for hardware", "writable for hardware too");
            case "NoLostDirtyBit" ->
                new FoundAndExpected(pte, "no dirty bit after another CPU's store", "a dirty PTE or folio");
            case "LocklessReadIsConsistent" -> locklessRead(va);
            default -> null;
        };
    }

    private FoundAndExpected locklessRead(Va va) {
        List<String> read = new ArrayList<>();
        List<String> held = new ArrayList<>();
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.ReadLockless(Va at, Translation pte) && at.equals(va)) {
                read.add(text(pte));
            } else if (event instanceof HardwareEvent.Held(Va at, Translation pte) && at.equals(va)) {
                held.add(text(pte));
            }
        }
        return new FoundAndExpected(
                TimelineKind.address(mm, va),
                "a lockless read of " + String.join(", ", read),
                "a value that the PTE had: "
                        + Phrases.first(MAX_NAMED, held.stream().distinct().toList()));
    }

    /** The writes to a PTE and the flushes in its block, in their order. */
    private String history(Va va) {
        List<Va> block = ContpteTimelines.addressesOfBlock(bounds, va);
        List<String> history = new ArrayList<>();
        boolean isWritten = false;
        boolean isFlushed = false;
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten write && write.va().equals(va)) {
                if (!isWritten) {
                    history.add("PTE " + text(write.was()));
                }
                if (!Objects.equals(write.was(), write.now())) {
                    history.add("then " + text(write.now()));
                }
                isWritten = true;
            } else if (event instanceof Flushed flush
                    && flush.first().index() <= block.getLast().index()
                    && flush.last().index() >= block.getFirst().index()) {
                history.add("then a flush of " + ContpteTimelines.describeFlush(flush));
                isFlushed = true;
            }
        }
        return Phrases.first(MAX_NAMED, history) + (isFlushed ? "" : ", with no flush");
    }

    /** The addresses that share a TLB entry with this one, before or after a write. */
    private String extent(Va va) {
        boolean isInBlock = events.stream()
                .anyMatch(event -> event instanceof PteWritten write
                        && write.va().equals(va)
                        && (isContiguous(write.was()) || isContiguous(write.now())));
        List<Va> extent = isInBlock ? ContpteTimelines.addressesOfBlock(bounds, va) : List.of(va);
        return ContpteTimelines.range(mm, extent.getFirst(), extent.getLast());
    }

    private @Nullable FoundAndExpected inBlock(String rule, Va first) {
        TimelineKind.Key key = ContpteTimelines.block(bounds, mm, first);
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep block && block.first().equals(first)) {
                return switch (rule) {
                    case "ContpteBlockIsWhole" ->
                        new FoundAndExpected(
                                key,
                                ContpteTimelines.describeContBits(
                                        after, mm, ContpteTimelines.addressesOfBlock(bounds, first)),
                                "PTE_CONT in " + bounds.contPtes() + " valid PTEs, or in none");
                    case "ContpteBlockIsAligned" ->
                        new FoundAndExpected(
                                key,
                                eachPte(block, pte -> "-> " + pte.page()),
                                "consecutive frames that begin at a multiple of " + bounds.contPtes());
                    case "ContpteBlockIsUniform" ->
                        new FoundAndExpected(
                                key,
                                eachPte(block, MonitorFindings::permissions),
                                "the same in all PTEs with PTE_CONT");
                    case "ContpteBlockIsOneFolio" ->
                        new FoundAndExpected(
                                key, "PTE_CONT over " + block.folios().size() + " folios", "one folio");
                    default -> null;
                };
            }
        }
        return null;
    }

    /** Lists the valid PTEs of a block, and leaves out each that is described like the one before it. */
    private static String eachPte(BlockAfterStep block, Function<Translation, String> describer) {
        List<String> parts = new ArrayList<>();
        String previous = "";
        for (int i = 0; i < block.entries().size(); i++) {
            Translation pte = block.entries().get(i);
            if (pte != null && !describer.apply(pte).equals(previous)) {
                previous = describer.apply(pte);
                parts.add(block.first().plus(i) + " " + previous);
            }
        }
        return Phrases.first(MAX_NAMED, parts);
    }

    private static boolean isContiguous(@Nullable Translation pte) {
        return pte != null && pte.contiguous();
    }

    private static String permissions(Translation pte) {
        return (pte.writable() ? "rw" : "ro") + (pte.tagged() ? " tagged" : "");
    }

    private static String text(@Nullable Translation pte) {
        if (pte == null) {
            return "invalid";
        }
        String hardware = pte.writable() && pte.dirty() && !pte.writes() ? " read-only for hardware" : "";
        return "[" + pte.page() + " " + permissions(pte) + (pte.dirty() ? " dirty" : "") + (pte.young() ? "" : " old")
                + (pte.contiguous() ? " PTE_CONT" : "") + hardware + "]";
    }

    /**
     * What was found and what was expected, where a rule is broken.
     *
     * @param object the object of which this is said
     */
    record FoundAndExpected(TimelineKind.Key object, String found, String expected) {}
}
