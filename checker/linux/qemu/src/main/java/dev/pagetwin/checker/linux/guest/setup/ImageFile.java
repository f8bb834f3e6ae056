package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.SetupException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;

/** Reads and validates an arm64 {@code Image} (Documentation/arch/arm64/booting.rst). */
final class ImageFile {
    /** The magic number {@code ARM\x64} in the header of an uncompressed image. */
    private static final int MAGIC = 0x644d5241;

    private static final int GZIP_MAGIC = 0x8b1f;
    private static final int ELF_MAGIC = 0x464c457f;

    private static final int FLAGS_AT = 24;
    private static final int MAGIC_AT = 56;
    /** The field that holds the offset of the PE/COFF header, or 0 if there is none. */
    private static final int PE_AT = 60;

    // Bits 1 and 2 of the flags give the page size.
    private static final int PAGE_SIZE_MASK = 3 << 1;
    private static final int PAGE_SIZE_16K = 2 << 1;

    private static final int PE_SECTION_COUNT_AT = 6;
    private static final int PE_OPTIONAL_SIZE_AT = 20;
    private static final int PE_HEADER_BYTES = 24;

    private static final int SECTION_SIZE_AT = 16;
    private static final int SECTION_OFFSET_AT = 20;
    private static final int SECTION_BYTES = 40;

    /** With 16K pages a huge page has 32 MB instead of 2 MB, so a guest needs this much more RAM in each NUMA node. */
    private static final int EXTRA_MEGABYTES_FOR_16K_PAGES = 384;

    private ImageFile() {}

    static byte[] read(Path file) {
        try (InputStream in = openUncompressed(file)) {
            byte[] bytes = in.readAllBytes();
            if (readUnsigned(bytes, MAGIC_AT, Integer.BYTES) != MAGIC) {
                String hint = readUnsigned(bytes, 0, Integer.BYTES) == ELF_MAGIC
                        ? "; use " + BuiltKernel.IMAGE_IN_BUILD_TREE + " instead of vmlinux"
                        : "";
                throw new SetupException(file + ": is no kernel image for arm64, uncompressed or gzip" + hint);
            }
            long expected = declaredLength(bytes);
            if (bytes.length < expected) {
                throw new SetupException(file + ": found " + bytes.length + " bytes, expected " + expected);
            }
            return bytes;
        } catch (IOException e) {
            throw cannotRead(file, e);
        }
    }

    /** For each NUMA node. With 16K pages, a test program may hold twenty huge pages of 32 MB. */
    static int extraMegabytesForPageSize(Path image) {
        try (InputStream in = openUncompressed(image)) {
            byte[] header = in.readNBytes(FLAGS_AT + 1);
            boolean has16kPages = header.length > FLAGS_AT && (header[FLAGS_AT] & PAGE_SIZE_MASK) == PAGE_SIZE_16K;
            return has16kPages ? EXTRA_MEGABYTES_FOR_16K_PAGES : 0;
        } catch (IOException e) {
            throw cannotRead(image, e);
        }
    }

    private static InputStream openUncompressed(Path image) throws IOException {
        byte[] start;
        try (InputStream in = Files.newInputStream(image)) {
            start = in.readNBytes(Short.BYTES);
        }
        if (readUnsigned(start, 0, Short.BYTES) == GZIP_MAGIC) {
            return new GZIPInputStream(new ByteArrayInputStream(Files.readAllBytes(image)));
        }
        return Files.newInputStream(image);
    }

    private static SetupException cannotRead(Path image, IOException e) {
        return new SetupException(image + ": cannot be read, " + e.getMessage(), e);
    }

    /** The end of the last PE/COFF section, in bytes; 0 if the image has no EFI stub, and so no such header. */
    private static long declaredLength(byte[] image) {
        int header = (int) readUnsigned(image, PE_AT, Integer.BYTES);
        if (header <= 0) {
            return 0;
        }
        // The PE/COFF header is followed by the "optional header", and then by a table of section headers.
        int sections = (int) readUnsigned(image, header + PE_SECTION_COUNT_AT, Short.BYTES);
        int optionalHeaderBytes = (int) readUnsigned(image, header + PE_OPTIONAL_SIZE_AT, Short.BYTES);
        int sectionTable = header + PE_HEADER_BYTES + optionalHeaderBytes;
        int endOfTable = sectionTable + sections * SECTION_BYTES;
        long end = 0;
        for (int at = sectionTable; at < endOfTable; at += SECTION_BYTES) {
            long size = readUnsigned(image, at + SECTION_SIZE_AT, Integer.BYTES);
            long offset = readUnsigned(image, at + SECTION_OFFSET_AT, Integer.BYTES);
            end = Math.max(end, offset + size);
        }
        return end;
    }

    /** Reads a little-endian integer of 2 or 4 bytes; 0 if out of range. */
    private static long readUnsigned(byte[] bytes, int at, int size) {
        if (at < 0 || at + size > bytes.length) {
            return 0;
        }
        ByteBuffer view = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        return size == Short.BYTES ? Short.toUnsignedLong(view.getShort(at)) : Integer.toUnsignedLong(view.getInt(at));
    }
}
