package dev.pagetwin.checker.model.cex;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/** List archives serve a thread in gzip, and kernel mails have gzipped attachments. */
public final class Gzip {
    private Gzip() {}

    /**
     * Returns other bytes unchanged. Stops one byte past {@link CexLimits#MAX_FILE_BYTES}, so that the reader notices.
     *
     * @throws IOException if the gzip data is damaged or cut short
     */
    public static byte[] unpack(byte[] bytes) throws IOException {
        if (bytes.length < 2 || ((bytes[1] & 0xff) << 8 | (bytes[0] & 0xff)) != GZIPInputStream.GZIP_MAGIC) {
            return bytes;
        }
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            return in.readNBytes(CexLimits.MAX_FILE_BYTES + 1);
        } catch (IOException e) {
            throw new IOException("its gzip data is damaged or cut short", e);
        }
    }
}
