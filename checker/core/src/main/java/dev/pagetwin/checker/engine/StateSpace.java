package dev.pagetwin.checker.engine;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The storage of a search: hash partitions, parent links, statistics and the optional directory on disk. */
final class StateSpace {
    private static final int LARGEST_SEGMENT = 2048;
    private static final int MIN_SEGMENT = 32;

    private final Model model;
    private final Options options;
    private final Exchange exchange;
    private final ByteBudget budget;
    private final Totals totals;
    private final LinkArchive archive;
    private final SearchDirectory directory;
    private final List<Partition> partitions = new ArrayList<>();
    private Checkpoint checkpoint;
    private SpillFile frontierSpill;
    private SpillFile spill;
    private boolean onDisk;
    private long lastSave = System.nanoTime();
    private int savedDepth = -1;

    StateSpace(Model model, Options options, Exchange exchange, long memory) {
        this.model = model;
        this.options = options;
        this.exchange = exchange;
        this.budget = new ByteBudget(memory);
        this.totals = new Totals(model.actions().size(), model.counters().size());
        this.archive = new LinkArchive(budget);
        this.directory = new SearchDirectory(options.disk());
        this.checkpoint = new Checkpoint(directory, model, options.partitions());
        this.spill = new SpillFile(directory);
        this.frontierSpill = spill;
        long queue = Math.max(1, options.memory() / 8 / options.partitions());
        long segment = Math.max(MIN_SEGMENT, Math.min(LARGEST_SEGMENT, queue / 32));
        Partition.Settings settings = new Partition.Settings(
                model.keys().words(),
                model.payloadWords(),
                model.actions().size(),
                (int) segment,
                options.memory() / 2 / options.partitions(),
                queue);
        for (int p = 0; p < options.partitions(); p++) {
            partitions.add(new Partition(p, settings, budget, spill));
        }
    }

    /** Opens the checkpoint directory, if configured, and resumes from it if requested. */
    void open() throws IOException {
        Path wanted = options.checkpoint();
        if (wanted == null) {
            return;
        }
        directory.open(wanted);
        if (options.resume()) {
            resume();
        } else if (directory.has(Checkpoint.MANIFEST)) {
            throw new CheckpointException(wanted + " holds a checkpoint: resume it, or name another directory");
        } else {
            partitions.forEach(Partition::track);
        }
    }

    private void resume() throws IOException {
        checkpoint = Checkpoint.load(directory, model, options.partitions(), totals, archive);
        // A table needs up to four slots per key. With less memory, the keys stay on disk.
        boolean fits =
                totals.distinct() <= budget.limit() / 2 / (32L * model.keys().words());
        if (!fits) {
            leaveMemory();
        }
        checkpoint.restore(partitions, totals.depth() < 0 ? 0 : totals.levels()[totals.depth()]);
        savedDepth = totals.depth();
        nextSpill();
        partitions.forEach(Partition::track);
        if (fits && !restoreTables()) {
            leaveMemory();
        }
    }

    private boolean restoreTables() throws IOException {
        for (Partition p : partitions) {
            for (KeyRun run : p.runs()) {
                if (!p.restore(run.keys())) {
                    return false;
                }
            }
        }
        return true;
    }

    Totals totals() {
        return totals;
    }

    List<Partition> partitions() {
        return partitions;
    }

    long memory() {
        return budget.used() + exchange.bytes();
    }

    long disk() {
        return directory.used();
    }

    /** The parent link of a state. */
    Origins.Origin origin(int level, long position) throws IOException {
        Links.Reader links =
                archive.links(level, Links.partition(position), directory).reader();
        for (long i = Links.index(position); i >= 0; i--) {
            if (!links.next()) {
                throw new CheckpointException("the links end before state " + Links.index(position));
            }
        }
        return new Origins.Origin(links.parent(), links.ordinal());
    }

    /** The directory from which the search could be resumed now. */
    @Nullable
    Path resumable() {
        return checkpoint.isComplete() ? directory.path() : null;
    }

    /** The states still to be expanded. */
    long frontier() {
        return partitions.stream().mapToLong(p -> p.frontier().records()).sum();
    }

    private void nextSpill() {
        frontierSpill = spill;
        spill = new SpillFile(directory);
        for (Partition p : partitions) {
            p.spillTo(spill);
        }
    }

    /** Promotes the candidates to the frontier; returns its size. */
    long finishLevel(WorkerPool pool) throws IOException {
        Links[] links = new Links[partitions.size()];
        Arrays.fill(links, Links.NONE);
        AtomicInteger next = new AtomicInteger();
        pool.run(onDisk ? pool.workers() : 1, worker -> {
            for (int p = next.getAndIncrement(); p < links.length; p = next.getAndIncrement()) {
                links[p] = partitions.get(p).finishLevel();
            }
        });
        archive.add(List.of(links));
        frontierSpill.drop();
        nextSpill();
        for (Partition p : partitions) {
            if (totals.depth() >= 0) {
                Totals.add(totals.fresh, p.fresh());
            }
            Arrays.fill(p.fresh(), 0);
        }
        long all = frontier();
        if (all > 0) {
            totals.addLevel(all);
        }
        return all;
    }

    /** Switches to disk mode when memory runs out: checkpoints the last finished level and shrinks the tables. */
    void goToDisk() throws IOException {
        if (!directory.isOpen()) {
            directory.openTemporary(options.work());
        }
        if (!onDisk) {
            save();
            leaveMemory();
        }
    }

    private void leaveMemory() throws IOException {
        onDisk = true;
        archive.dropSaved();
        for (Partition p : partitions) {
            p.goToDisk();
        }
    }

    /**
     * Checkpoints after a level if the interval has elapsed. Disk mode always does: it needs every visited key on disk.
     */
    void boundary(boolean last) throws IOException {
        boolean saveNow = System.nanoTime() - lastSave >= options.every().toNanos();
        if (directory.isOpen() && (onDisk || saveNow || last)) {
            save();
            if (onDisk) {
                archive.dropSaved();
            }
        }
    }

    private void save() throws IOException {
        checkpoint.save(totals, partitions, archive);
        lastSave = System.nanoTime();
        savedDepth = totals.depth();
    }

    /** Checkpoints the last finished level, if it is unsaved and a directory is open. */
    void keep() throws IOException {
        if (directory.isOpen() && !onDisk && savedDepth < totals.depth()) {
            try {
                save();
            } catch (LimitException e) {
                // The disk is full. The previous checkpoint remains valid.
            }
        }
    }

    /** @param keep whether the search may be resumed */
    void close(boolean keep) throws IOException {
        checkpoint.close();
        spill.drop();
        frontierSpill.drop();
        directory.close(keep && checkpoint.isComplete());
    }
}
