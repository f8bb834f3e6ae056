package dev.pagetwin.checker.linux.series.kbuild.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;

/** Recognises an ELF file whose writer was killed. */
public final class ElfFile {
    private static final int MAGIC = 0x7f454c46;
    private static final int HEADER_BYTES = 64;
    private static final int EI_CLASS = 4;
    private static final int EI_DATA = 5;
    private static final int ELFCLASS64 = 2;
    private static final int ELFDATA2LSB = 1;

    /**
     * The offsets of {@code e_shoff} and {@code e_shentsize} in each class of file. {@code e_shnum} follows the latter.
     */
    private static final int SHOFF_32 = 32;

    private static final int SHOFF_64 = 40;
    private static final int SHENTSIZE_32 = 46;
    private static final int SHENTSIZE_64 = 58;

    private ElfFile() {}

    /**
     * Returns whether a file has an ELF header and its whole section table, which binutils put at the end.
     *
     * @throws IOException if the file cannot be read
     */
    public static boolean isComplete(Path file) throws IOException {
        ByteBuffer header;
        try (InputStream in = Files.newInputStream(file)) {
            header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
        }
        if (header.limit() < HEADER_BYTES || header.getInt(0) != MAGIC) {
            return false;
        }
        header.order(header.get(EI_DATA) == ELFDATA2LSB ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
        boolean is64Bit = header.get(EI_CLASS) == ELFCLASS64;
        long tableOffset = is64Bit ? header.getLong(SHOFF_64) : header.getInt(SHOFF_32);
        header.position(is64Bit ? SHENTSIZE_64 : SHENTSIZE_32);
        long entryBytes = header.getChar();
        long entries = header.getChar();
        return tableOffset + entries * entryBytes <= Files.size(file);
    }
}
