package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.arch.Scratch;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The temporary file of a {@link SpillingTagStore}: an array of records, each with the tags of one page. It is created
 * on the first write, and deleted when closed.
 */
public class RecordFile implements Closeable {
    private final int tagBytes;

    @Scratch
    private final ByteBuffer buffer;
    /** Null until the file is first used, and after {@link #close}. */
    private @Nullable FileChannel channel;

    public RecordFile(int tagBytes) {
        this.tagBytes = tagBytes;
        this.buffer = ByteBuffer.allocateDirect(tagBytes);
    }

    private FileChannel channel() throws IOException {
        FileChannel open = channel;
        if (open == null) {
            Path path = Files.createTempFile("pagetwin-tags", /* suffix= */ null);
            open = FileChannel.open(
                    path, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
            channel = open;
        }
        return open;
    }

    /** @throws IOException if the file cannot be created or written */
    public void write(long place, byte[] tags) throws IOException {
        buffer.clear().put(tags, 0, tagBytes).flip();
        long at = place * tagBytes;
        while (buffer.hasRemaining()) {
            at += channel().write(buffer, at);
        }
    }

    /**
     * Reads the previously written record at index {@code place}.
     *
     * @throws IOException if the file cannot be read, or ends before the record does
     */
    public void read(long place, byte[] recordOut) throws IOException {
        buffer.clear();
        long at = place * tagBytes;
        while (buffer.hasRemaining()) {
            int n = channel().read(buffer, at);
            if (n < 0) {
                throw new IOException("the tag spill file ends at byte " + at);
            }
            at += n;
        }
        buffer.flip().get(recordOut, 0, tagBytes);
    }

    /** @throws IOException if the file cannot be truncated */
    public void clear() throws IOException {
        if (channel != null) {
            channel.truncate(0);
        }
    }

    /** @throws IOException if the spill file cannot be closed */
    @Override
    public void close() throws IOException {
        if (channel != null) {
            channel.close();
            channel = null;
        }
    }
}
