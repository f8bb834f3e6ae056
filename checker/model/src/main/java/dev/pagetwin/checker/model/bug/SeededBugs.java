package dev.pagetwin.checker.model.bug;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

public final class SeededBugs {
    public static final List<SeededBug> ALL = Stream.of(
                    RestoreBugs.ALL,
                    SaveBugs.ALL,
                    StoreBugs.ALL,
                    TagBugs.ALL,
                    CoreBugs.ALL,
                    MremapBugs.ALL,
                    MigrateBugs.ALL,
                    PinBugs.ALL,
                    ProgressBugs.ALL,
                    LargeBugs.ALL,
                    HugeBugs.ALL,
                    ShmemBugs.ALL,
                    ZeroPageBugs.ALL,
                    MadviseBugs.ALL,
                    KsmBugs.ALL,
                    SwapDeviceBugs.ALL,
                    ContpteBugs.ALL,
                    ContpteAgeBugs.ALL,
                    ContpteRaceBugs.ALL,
                    BlockBugs.ALL,
                    StorageBugs.ALL,
                    WaitingPteBugs.ALL,
                    ParkedTagsBugs.ALL,
                    SeriesBugs.ALL,
                    TagBufferBugs.ALL,
                    StorageHookBugs.ALL)
            .flatMap(List::stream)
            .sorted(Comparator.comparing(SeededBug::id))
            .toList();

    private SeededBugs() {}

    public static @Nullable SeededBug named(String id) {
        return ALL.stream().filter(bug -> bug.id().equals(id)).findFirst().orElse(null);
    }
}
