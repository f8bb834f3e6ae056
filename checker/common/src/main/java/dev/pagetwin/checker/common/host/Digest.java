package dev.pagetwin.checker.common.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Short content hashes, for use as names: the first 12 bytes of the SHA-256 sum, in hexadecimal. */
public final class Digest {
    private static final int BYTES = 12;

    private Digest() {}

    /** @throws IllegalStateException if the JVM lacks SHA-256 */
    public static String of(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Shortens a full SHA-256 sum in hexadecimal to the hash that {@link #of(byte[])} gives for the same content. */
    public static String ofSha256(String sum) {
        return sum.substring(0, 2 * BYTES);
    }

    public static String of(String... parts) {
        return of(String.join("\0", parts).getBytes(UTF_8));
    }
}
