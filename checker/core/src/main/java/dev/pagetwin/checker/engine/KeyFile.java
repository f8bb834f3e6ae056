package dev.pagetwin.checker.engine;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** A file of sorted keys: one run for each partition, one after the other. */
record KeyFile(String name, long checksum, FileChannel channel, List<KeyRun> runs) implements AutoCloseable {
    /** Maximum size of a partition's keys in words: they must fit in an array. */
    static final int MAX = Integer.MAX_VALUE - 8;

    /** Supplies the sorted keys of a partition. */
    interface KeySource {
        long[] keys(int partition) throws IOException;
    }

    static KeyFile write(SearchDirectory directory, String name, int partitions, int width, KeySource source)
            throws IOException {
        String temporary = directory.newTemporary();
        List<long[]> indices = new ArrayList<>();
        int[] counts = new int[partitions];
        long checksum;
        try (WordWriter out = new WordWriter(directory, temporary)) {
            for (int p = 0; p < partitions; p++) {
                long[] keys = source.keys(p);
                counts[p] = keys.length / width;
                indices.add(index(keys, width));
                out.put(keys, 0, keys.length);
            }
            out.finish();
            checksum = out.checksum();
        }
        directory.publish(temporary, name);
        return open(directory, name, checksum, counts, indices, width);
    }

    private static long[] index(long[] keys, int width) {
        long[] index = KeyRun.index(keys.length / width, width);
        for (int b = 0; b < index.length / width; b++) {
            System.arraycopy(keys, b * KeyRun.BLOCK * width, index, b * width, width);
        }
        return index;
    }

    /** Opens a file whose checksum has been verified. */
    static KeyFile read(SearchDirectory directory, String name, long checksum, int[] counts, int width)
            throws IOException {
        List<long[]> indices = new ArrayList<>();
        try (WordReader in = new WordReader(directory.file(name))) {
            for (int count : counts) {
                long[] index = KeyRun.index(count, width);
                for (int i = 0; i < count * width; i++) {
                    long word = in.get();
                    if (i / width % KeyRun.BLOCK == 0) {
                        index[i / width / KeyRun.BLOCK * width + i % width] = word;
                    }
                }
                indices.add(index);
            }
        }
        return open(directory, name, checksum, counts, indices, width);
    }

    private static KeyFile open(
            SearchDirectory directory, String name, long checksum, int[] counts, List<long[]> indices, int width)
            throws IOException {
        FileChannel channel =
                FileChannel.open(directory.file(name), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
        List<KeyRun> runs = new ArrayList<>();
        long at = 0;
        for (int p = 0; p < counts.length; p++) {
            runs.add(new KeyRun(channel, at, counts[p], width, indices.get(p)));
            at += 8L * width * counts[p];
        }
        return new KeyFile(name, checksum, channel, runs);
    }

    KeyRun run(int partition) {
        return runs.get(partition);
    }

    /** The number of keys. */
    long keys() {
        return runs.stream().mapToLong(KeyRun::count).sum();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
