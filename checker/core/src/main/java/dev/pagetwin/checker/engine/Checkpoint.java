package dev.pagetwin.checker.engine;

import dev.pagetwin.checker.checkpoint.FormatException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
        List<Manifest.Keys> keys = keyFiles.stream()
                .map(file -> new Manifest.Keys(
                        file.name(),
                        file.checksum(),
                        file.runs().stream().mapToInt(KeyRun::count).toArray()))
                .toList();
        Manifest manifest = new Manifest(
                identity(),
                number,
                totals.levels(),
                totals.transitions,
                totals.enabled,
                totals.taken,
                totals.fresh,
                totals.counters,
                keys,
                new Manifest.Links(
                        links.levels(), links.length(), links.checksum().getValue()),
                frontier);
        byte[] bytes = manifest.bytes();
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

    private Map<String, String> identity() {
        Map<String, String> identity = new LinkedHashMap<>();
        identity.put("model", model.name());
        identity.put("actions", String.join(",", model.actions()));
        identity.put("counted", String.join(",", model.counters()));
        identity.put("shape", partitions + " " + width + " " + model.payloadWords());
        return identity;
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
        } catch (CheckpointException | FormatException e) {
            throw damaged(directory, String.valueOf(e.getMessage()));
        } catch (IndexOutOfBoundsException | ArithmeticException e) {
            throw damaged(directory, "the manifest cannot be read");
        }
        return checkpoint;
    }

    private static CheckpointException damaged(SearchDirectory directory, String why) {
        return new CheckpointException("the checkpoint in " + directory.path() + " cannot be used: " + why);
    }

    private void load(Totals totals, LinkArchive archive) throws IOException {
        Manifest m = Manifest.read(directory.file(MANIFEST));
        checkIdentity(m);
        // The next checkpoint's number must not overflow either.
        number = Math.decrementExact(Math.toIntExact(count("number", m.number()) + 1));
        for (long states : m.levels()) {
            totals.addLevel(count("levels", states));
        }
        totals.transitions = count("transitions", m.transitions());
        addCounts("enabled", totals.enabled, m.enabled());
        addCounts("taken", totals.taken, m.taken());
        addCounts("fresh", totals.fresh, m.fresh());
        addCounts("counters", totals.counters, m.counters());
        directory.found(m.bytes().length);
        loadFiles(m, totals, archive);
        complete = true;
    }

    private static long count(String name, long value) throws CheckpointException {
        if (value < 0) {
            throw new CheckpointException("'" + name + "' has " + value + " instead of a count");
        }
        return value;
    }

    private static void addCounts(String name, long[] totals, long[] saved) throws CheckpointException {
        if (saved.length != totals.length) {
            throw new CheckpointException(
                    "'" + name + "' has " + saved.length + " numbers instead of " + totals.length);
        }
        for (int i = 0; i < saved.length; i++) {
            totals[i] += count(name, saved[i]);
        }
    }

    private void checkIdentity(Manifest m) throws CheckpointException {
        for (Map.Entry<String, String> ours : identity().entrySet()) {
            String theirs = m.identity().getOrDefault(ours.getKey(), "");
            if (!ours.getValue().equals(theirs)) {
                throw new CheckpointException("it belongs to another exploration (" + ours.getKey() + " "
                        + FormatException.shown(theirs) + ")");
            }
        }
    }

    private void loadFiles(Manifest m, Totals totals, LinkArchive archive) throws IOException {
        Set<String> names = new HashSet<>();
        long keys = 0;
        for (Manifest.Keys saved : m.keys()) {
            KeyFile file = loadKeys(saved, names);
            keyFiles.add(file);
            keys = Math.addExact(keys, file.keys());
        }
        // Memory is sized from the state count, so validate it.
        if (keys != totals.distinct()) {
            throw new CheckpointException("it has the keys of " + keys + " states instead of " + totals.distinct());
        }
        long levels = m.links().levels();
        long length = count("links", m.links().length());
        // A finished search also has links for a final, empty level.
        if (levels - totals.levels().length < 0 || levels - totals.levels().length > 1) {
            throw new CheckpointException("it has the links of " + levels + " levels of " + totals.levels().length);
        }
        CRC32C sum = WordReader.check(
                directory, LinkFile.NAME, length, false, m.links().checksum());
        links = new LinkFile((int) levels, length, sum);
        links.load(directory, partitions, archive);
        frontier = m.frontier();
        own(FRONTIER, frontier.name(), names);
        WordReader.check(directory, frontier.name(), frontier.length(), true, frontier.checksum());
        directory.keepOnly(names);
    }

    private KeyFile loadKeys(Manifest.Keys saved, Set<String> names) throws IOException {
        String name = own(KEYS, saved.name(), names);
        int[] counts = saved.counts();
        if (counts.length != partitions) {
            throw new CheckpointException(name + " has " + counts.length + " partitions instead of " + partitions);
        }
        long keys = 0;
        for (int p = 0; p < partitions; p++) {
            if (counts[p] < 0 || counts[p] > KeyFile.MAX / width) {
                throw new CheckpointException(
                        name + " has " + counts[p] + " keys in a partition, at most " + KeyFile.MAX / width);
            }
            keys += counts[p];
        }
        WordReader.check(directory, name, 8L * width * keys, true, saved.checksum());
        return KeyFile.read(directory, name, saved.checksum(), counts, width);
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
