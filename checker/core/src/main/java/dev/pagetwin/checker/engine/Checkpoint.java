package dev.pagetwin.checker.engine;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A search saved between two levels: visited keys as sorted runs, parent links, frontier and statistics.
 *
 * <p>Saving is crash-safe. Each file is written under a temporary name, synced and renamed. The manifest, which holds
 * all lengths and checksums, is written last; only then are obsolete files deleted. The link file is append-only, and
 * bytes beyond the length in the manifest are ignored.
 */
final class Checkpoint implements AutoCloseable {
    static final String MANIFEST = "manifest";
    private static final String FORMAT = "pagetwin-exploration-1";
    private static final int MANY = 16;

    /** Valid file names. None can escape the directory. */
    private static final Pattern KEYS = Pattern.compile("keys-\\d{1,10}(-merged)?");

    private static final Pattern FRONTIER = Pattern.compile("frontier-\\d{1,10}");

    private final SearchDirectory directory;
    private final Model model;
    private final int partitions;
    private final int width;
    private final List<KeyFile> keyFiles = new ArrayList<>();
    private LinkFile links = LinkFile.empty();
    private FrontierFile frontier = FrontierFile.NONE;
    private int number;
    private boolean complete;

    Checkpoint(SearchDirectory directory, Model model, int partitions) {
        this.directory = directory;
        this.model = model;
        this.partitions = partitions;
        this.width = model.keys().words();
    }

    /** Whether a complete checkpoint exists. */
    boolean isComplete() {
        return complete;
    }

    /** Saves the search as of the current frontier. */
    void save(Totals totals, List<Partition> all, LinkArchive archive) throws IOException {
        number++;
        List<String> obsolete = new ArrayList<>();
        saveKeys(all);
        compact(obsolete);
        for (Partition p : all) {
            p.runs().clear();
            keyFiles.forEach(file -> p.runs().add(file.run(p.id())));
        }
        links = links.append(directory, archive);
        obsolete.add(frontier.name());
        frontier = FrontierFile.write(directory, "frontier-" + number, all);
        directory.sync();
        saveManifest(totals);
        complete = true;
        for (String name : obsolete) {
            if (!name.isEmpty()) {
                directory.delete(name);
            }
        }
    }

    private void saveKeys(List<Partition> all) throws IOException {
        KeyFile file = KeyFile.write(directory, "keys-" + number, partitions, width, p -> {
            long[] keys = all.get(p).unsaved();
            all.get(p).saved();
            return keys;
        });
        if (file.keys() > 0) {
            keyFiles.add(file);
        } else {
            file.close();
            directory.delete(file.name());
        }
    }

    /** Merges the newest key files once there are too many, back to the first that outweighs all later ones. */
    private void compact(List<String> obsolete) throws IOException {
        if (keyFiles.size() <= MANY) {
            return;
        }
        int from = keyFiles.size() - 1;
        long sum = keyFiles.get(from).keys();
        while (from > 0 && (from > MANY / 2 || keyFiles.get(from - 1).keys() <= 2 * sum)) {
            from--;
            sum += keyFiles.get(from).keys();
        }
        List<KeyFile> tail = keyFiles.subList(from, keyFiles.size());
        KeyFile merged = KeyFile.write(
                directory,
                "keys-" + number + "-merged",
                partitions,
                width,
                p -> KeyRun.merged(tail.stream().map(file -> file.run(p)).toList(), width));
        for (KeyFile file : tail) {
            file.close();
            obsolete.add(file.name());
        }
        tail.clear();
        keyFiles.add(merged);
    }

    private void saveManifest(Totals totals) throws IOException {
        Manifest m = new Manifest();
        m.add(FORMAT);
        addIdentity(m);
        m.add("number", number);
        m.add("levels", totals.levels());
        m.add("transitions", totals.transitions);
        StateId deadlock = totals.deadlock;
        m.add("deadlocks", new long[] {
            totals.deadlocks, deadlock == null ? -1 : deadlock.level(), deadlock == null ? -1 : deadlock.position()
        });
        m.add("enabled", totals.enabled);
        m.add("taken", totals.taken);
        m.add("fresh", totals.fresh);
        m.add("counters", totals.counters);
        for (KeyFile file : keyFiles) {
            String counts = String.join(
                    " ", file.runs().stream().map(run -> "" + run.count()).toList());
            m.add("keys", file.name(), file.checksum(), counts);
        }
        m.add("links", links.levels(), links.length(), links.checksum().getValue());
        m.add("frontier", frontier.name(), frontier.length(), frontier.checksum());
        byte[] bytes = m.bytes();
        String temporary = directory.newTemporary();
        long old = directory.has(MANIFEST) ? Files.size(directory.file(MANIFEST)) : 0;
        try (WordWriter out = new WordWriter(directory, temporary)) {
            out.put(bytes, bytes.length);
            out.finish();
        }
        directory.publish(temporary, MANIFEST);
        directory.release(old);
        directory.sync();
    }

    private void addIdentity(Manifest m) {
        m.add("model", model.name());
        m.add("actions", String.join(",", model.actions()));
        m.add("counted", String.join(",", model.counters()));
        m.add("shape", partitions, width, model.payloadWords());
    }

    /** Validates and loads the checkpoint in the directory. */
    static Checkpoint load(SearchDirectory directory, Model model, int partitions, Totals totals, LinkArchive archive)
            throws IOException {
        if (!directory.has(MANIFEST)) {
            throw new CheckpointException(directory.path() + " holds no checkpoint");
        }
        Checkpoint checkpoint = new Checkpoint(directory, model, partitions);
        try {
            checkpoint.load(totals, archive);
        } catch (NoSuchFileException e) {
            throw damaged(directory, "a file is missing: " + e.getMessage());
        } catch (EOFException e) {
            throw damaged(directory, "a file is too short");
        } catch (CheckpointException e) {
            throw damaged(directory, String.valueOf(e.getMessage()));
        } catch (NumberFormatException | IndexOutOfBoundsException | ArithmeticException e) {
            throw damaged(directory, "the manifest cannot be read");
        }
        return checkpoint;
    }

    private static CheckpointException damaged(SearchDirectory directory, String why) {
        return new CheckpointException("the checkpoint in " + directory.path() + " cannot be used: " + why);
    }

    private void load(Totals totals, LinkArchive archive) throws IOException {
        Manifest m = Manifest.read(directory.file(MANIFEST));
        m.text(FORMAT);
        checkIdentity(m);
        // The next checkpoint's number must not overflow either.
        number = Math.decrementExact(Math.toIntExact(m.numbers("number", 1)[0] + 1));
        for (long states : m.numbers("levels")) {
            totals.addLevel(states);
        }
        totals.transitions = m.numbers("transitions", 1)[0];
        long[] deadlocks = m.signed("deadlocks", 3);
        totals.deadlocks = deadlocks[0];
        totals.deadlock = deadlocks[1] < 0 ? null : place(deadlocks, totals);
        Totals.add(totals.enabled, m.numbers("enabled", totals.enabled.length));
        Totals.add(totals.taken, m.numbers("taken", totals.taken.length));
        Totals.add(totals.fresh, m.numbers("fresh", totals.fresh.length));
        Totals.add(totals.counters, m.numbers("counters", totals.counters.length));
        directory.found(m.length());
        loadFiles(m, totals, archive);
        complete = true;
    }

    private static StateId place(long[] deadlock, Totals totals) throws CheckpointException {
        if (deadlock[1] > totals.depth() || deadlock[2] < 0) {
            throw new CheckpointException("it refers to a state at depth " + deadlock[1] + " of " + totals.depth());
        }
        return new StateId((int) deadlock[1], deadlock[2]);
    }

    private void checkIdentity(Manifest m) throws CheckpointException {
        Manifest own = new Manifest();
        addIdentity(own);
        for (String line : new String[] {"model", "actions", "counted", "shape"}) {
            String ours = own.text(line);
            String theirs = m.text(line);
            if (!ours.equals(theirs)) {
                throw new CheckpointException(
                        "it belongs to another exploration (" + line + " " + Manifest.shown(theirs) + ")");
            }
        }
    }

    private void loadFiles(Manifest m, Totals totals, LinkArchive archive) throws IOException {
        Set<String> names = new HashSet<>();
        long keys = 0;
        while (m.isNext("keys")) {
            KeyFile file = loadKeys(m.text("keys").split(" "), names);
            keyFiles.add(file);
            keys = Math.addExact(keys, file.keys());
        }
        // Memory is sized from the state count, so validate it.
        if (keys != totals.distinct()) {
            throw new CheckpointException("it has the keys of " + keys + " states instead of " + totals.distinct());
        }
        long[] numbers = m.numbers("links", 3);
        // A finished search also has links for a final, empty level.
        if (numbers[0] - totals.levels().length < 0 || numbers[0] - totals.levels().length > 1) {
            throw new CheckpointException("it has the links of " + numbers[0] + " levels of " + totals.levels().length);
        }
        CRC32C sum = WordReader.check(directory, LinkFile.NAME, numbers[1], false, numbers[2]);
        links = new LinkFile((int) numbers[0], numbers[1], sum);
        links.load(directory, partitions, archive);
        String[] words = m.text("frontier").split(" ");
        frontier = new FrontierFile(own(FRONTIER, words[0], names), Long.parseLong(words[1]), Long.parseLong(words[2]));
        WordReader.check(directory, frontier.name(), frontier.length(), true, frontier.checksum());
        m.end();
        directory.keepOnly(names);
    }

    private KeyFile loadKeys(String[] words, Set<String> names) throws IOException {
        String name = own(KEYS, words[0], names);
        long[] sizes = Manifest.numbers(words, 1);
        if (sizes.length != partitions + 1) {
            throw new CheckpointException(name + " has " + (sizes.length - 1) + " partitions instead of " + partitions);
        }
        int[] counts = new int[partitions];
        long keys = 0;
        for (int p = 0; p < partitions; p++) {
            if (sizes[p + 1] < 0 || sizes[p + 1] > KeyFile.MAX / width) {
                throw new CheckpointException(
                        name + " has " + sizes[p + 1] + " keys in a partition, at most " + KeyFile.MAX / width);
            }
            counts[p] = (int) sizes[p + 1];
            keys += counts[p];
        }
        WordReader.check(directory, name, 8L * width * keys, true, sizes[0]);
        return KeyFile.read(directory, name, sizes[0], counts, width);
    }

    /** Checks that a file name matches the pattern and is not a duplicate. */
    private static String own(Pattern ours, String name, Set<String> names) throws CheckpointException {
        if (!ours.matcher(name).matches() || !names.add(name)) {
            throw new CheckpointException("the manifest has an invalid or duplicate file name");
        }
        return name;
    }

    /**
     * Restores each partition's sorted runs and frontier.
     *
     * @param expected the number of states in the last level
     */
    void restore(List<Partition> all, long expected) throws IOException {
        for (Partition p : all) {
            keyFiles.forEach(file -> p.runs().add(file.run(p.id())));
        }
        long states;
        try {
            states = frontier.restore(directory, all, new FrontierReader(model));
        } catch (EOFException e) {
            throw damaged(directory, frontier.name() + " is too short");
        } catch (CheckpointException e) {
            throw damaged(directory, String.valueOf(e.getMessage()));
        }
        if (states != 0 && states != expected) {
            throw damaged(directory, "its frontier has " + states + " states instead of " + expected);
        }
    }

    @Override
    public void close() throws IOException {
        for (KeyFile file : keyFiles) {
            file.close();
        }
    }
}
