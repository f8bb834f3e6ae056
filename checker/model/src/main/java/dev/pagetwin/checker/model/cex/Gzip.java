package dev.pagetwin.checker.model.cex;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** List archives serve a thread in gzip, and kernel mails have gzipped attachments. */
public final class Gzip {
    /** The JDK stops in silence at bytes that begin no gzip member. So a last member is added, and must come out. */
    private static final byte[] END_MARK = "pagetwin: end of the gzip data".getBytes(StandardCharsets.US_ASCII);

    private Gzip() {}

    public static boolean isPacked(byte[] bytes) {
        return bytes.length >= 2 && ((bytes[1] & 0xff) << 8 | (bytes[0] & 0xff)) == GZIPInputStream.GZIP_MAGIC;
    }

    /**
     * Returns other bytes unchanged. Stops one byte past {@link CexLimits#MAX_FILE_BYTES}, so that the reader notices.
     *
     * @throws IOException if the gzip data is damaged or cut short, or other bytes follow it
     */
    public static byte[] unpack(byte[] bytes) throws IOException {
        if (!isPacked(bytes)) {
            return bytes;
        }
        ByteArrayOutputStream marked = new ByteArrayOutputStream();
        marked.writeBytes(bytes);
        try (OutputStream out = new GZIPOutputStream(marked)) {
            out.write(END_MARK);
        }
        byte[] unpacked;
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(marked.toByteArray()))) {
            unpacked = in.readNBytes(CexLimits.MAX_FILE_BYTES + 1 + END_MARK.length);
        } catch (IOException e) {
            throw new IOException("its gzip data is damaged or cut short", e);
        }
        int length = unpacked.length - END_MARK.length;
        boolean hasMark = length >= 0 && Arrays.equals(unpacked, length, unpacked.length, END_MARK, 0, END_MARK.length);
        if (!hasMark && length <= CexLimits.MAX_FILE_BYTES) {
            throw new IOException("its gzip data is damaged, or other bytes follow it");
        }
        return Arrays.copyOf(unpacked, length);
    }
}
