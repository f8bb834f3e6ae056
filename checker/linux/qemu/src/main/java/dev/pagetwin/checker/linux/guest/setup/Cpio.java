package dev.pagetwin.checker.linux.guest.setup;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.commons.compress.archivers.cpio.CpioArchiveEntry;
import org.apache.commons.compress.archivers.cpio.CpioArchiveInputStream;
import org.apache.commons.compress.archivers.cpio.CpioArchiveOutputStream;
import org.apache.commons.compress.archivers.cpio.CpioConstants;

/** Builds an initramfs: a cpio archive in "newc" format. */
public final class Cpio {
    private static final int DIRECTORY = 0040755;
    private static final int PROGRAM = 0100755;
    private static final int CONSOLE = 0020600;
    private static final int CONSOLE_MAJOR = 5;
    private static final int CONSOLE_MINOR = 1;
    private static final int ALIGNMENT = 4;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final CpioArchiveOutputStream archive =
            new CpioArchiveOutputStream(bytes, CpioConstants.FORMAT_NEW, ALIGNMENT);

    /**
     * Starts an archive with {@code /dev/console}, which init needs for output.
     *
     * @throws UncheckedIOException if the archiver rejects the first entries
     */
    public Cpio() {
        directory("dev");
        addEntry("dev/console", CONSOLE, CONSOLE_MAJOR, CONSOLE_MINOR, new byte[0]);
    }

    /**
     * The parent must already be in the archive.
     *
     * @throws UncheckedIOException if the path is already in the archive, or the archive is finished
     */
    public Cpio directory(String path) {
        addEntry(path, DIRECTORY, /* major= */ 0, /* minor= */ 0, new byte[0]);
        return this;
    }

    /** @throws UncheckedIOException if the path is already in the archive, or the archive is finished */
    public Cpio file(String path, byte[] content) {
        addEntry(path, PROGRAM, /* major= */ 0, /* minor= */ 0, content);
        return this;
    }

    /** @throws UncheckedIOException if the archiver cannot write the trailer */
    public byte[] end() {
        try {
            archive.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /**
     * The members in their order, by absolute path. A directory's path ends in "/".
     *
     * @throws UncheckedIOException if the bytes are no archive
     */
    public static Map<String, byte[]> members(byte[] bytes) {
        Map<String, byte[]> members = new LinkedHashMap<>();
        try (CpioArchiveInputStream in = new CpioArchiveInputStream(new ByteArrayInputStream(bytes))) {
            for (CpioArchiveEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                if (entry.isDirectory() || entry.isRegularFile()) {
                    members.put("/" + entry.getName() + (entry.isDirectory() ? "/" : ""), in.readAllBytes());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return members;
    }

    private void addEntry(String path, int mode, int major, int minor, byte[] content) {
        CpioArchiveEntry entry = new CpioArchiveEntry(path, content.length);
        entry.setMode(mode);
        entry.setNumberOfLinks(1);
        entry.setRemoteDeviceMaj(major);
        entry.setRemoteDeviceMin(minor);
        try {
            archive.putArchiveEntry(entry);
            archive.write(content);
            archive.closeArchiveEntry();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
