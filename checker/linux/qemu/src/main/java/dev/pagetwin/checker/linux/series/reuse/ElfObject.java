package dev.pagetwin.checker.linux.series.reuse;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;

/**
 * An editable copy of a relocatable, little-endian ELF64 file, in which {@link MovedLines} corrects line numbers.
 * Constants such as {@code SH_OFFSET} are the offsets of fields, here {@code sh_offset}, in the structs of
 * {@code elf.h}. Fields of 16 bits are read with {@code getChar}, and of wider fields only the low 32 bits are read.
 */
final class ElfObject {
    /** The magic number, then ELFCLASS64 and ELFDATA2LSB. */
    private static final String IDENTIFICATION = "\177ELF\2\1";

    private static final int E_SHOFF = 40;
    private static final int E_SHNUM = 60;
    private static final int E_SHSTRNDX = 62;
    private static final int SECTION_HEADER_BYTES = 64;
    private static final int SH_NAME = 0;
    private static final int SH_FLAGS = 8;
    private static final int SH_OFFSET = 24;
    private static final int SH_SIZE = 32;
    private static final int SHF_EXECINSTR = 4;
    private static final int SHF_COMPRESSED = 0x800;
    private static final int RELOCATION_BYTES = 24;
    private static final int R_OFFSET = 0;
    private static final int R_SYM = 12;
    private static final int R_ADDEND = 16;
    private static final int SYMBOL_BYTES = 24;
    private static final int ST_SHNDX = 6;
    private static final int ST_VALUE = 8;

    private final ByteBuffer file;
    /** The section headers, as views of {@link #file}. */
    private final List<ByteBuffer> headers = new ArrayList<>();
    /** The name of each section, in the same order. */
    private final List<String> names = new ArrayList<>();

    ElfObject(byte[] contents) throws MustCompile {
        file = ByteBuffer.wrap(contents.clone()).order(ByteOrder.LITTLE_ENDIAN);
        if (!readString(file, 0).startsWith(IDENTIFICATION)) {
            throw new MustCompile("the object is not little-endian ELF64");
        }
        for (int i = 0; i < file.getChar(E_SHNUM); i++) {
            int offset = file.getInt(E_SHOFF) + i * SECTION_HEADER_BYTES;
            headers.add(file.slice(offset, SECTION_HEADER_BYTES).order(file.order()));
        }
        int nameTable = headers.get(file.getChar(E_SHSTRNDX)).getInt(SH_OFFSET);
        for (ByteBuffer header : headers) {
            names.add(readString(file, nameTable + header.getInt(SH_NAME)));
        }
    }

    /** Reads a string that ends in a NUL. */
    private static String readString(ByteBuffer file, int start) {
        int end = start;
        while (file.get(end) != 0) {
            end++;
        }
        return new String(file.array(), start, end - start, StandardCharsets.ISO_8859_1);
    }

    boolean hasSection(String section) {
        return names.contains(section);
    }

    private ByteBuffer header(String section) throws MustCompile {
        int index = names.indexOf(section);
        boolean occursOnce = index >= 0 && index == names.lastIndexOf(section);
        if (!occursOnce || hasFlag(headers.get(index), SHF_COMPRESSED)) {
            throw new MustCompile(section + " is missing, repeated or compressed");
        }
        return headers.get(index);
    }

    private static boolean hasFlag(ByteBuffer header, int flag) {
        return (header.getInt(SH_FLAGS) & flag) != 0;
    }

    /** Returns the contents of a section. Writing to them changes this object. */
    ByteBuffer section(String name) throws MustCompile {
        ByteBuffer header = header(name);
        return file.slice(header.getInt(SH_OFFSET), header.getInt(SH_SIZE)).order(file.order());
    }

    /**
     * Returns the strings that a section refers to through its relocations, by the offset of each reference in the
     * section. References to code are skipped, and all others must be to strings.
     */
    Map<Integer, String> stringReferences(String section) throws MustCompile {
        ByteBuffer relocations = section(".rela" + section);
        ByteBuffer symbols = section(".symtab");
        Map<Integer, String> strings = new HashMap<>();
        for (int entry = 0; entry < relocations.limit(); entry += RELOCATION_BYTES) {
            int symbol = relocations.getInt(entry + R_SYM) * SYMBOL_BYTES;
            ByteBuffer target = headers.get(symbols.getChar(symbol + ST_SHNDX));
            boolean targetIsCode = hasFlag(target, SHF_EXECINSTR);
            if (!targetIsCode) {
                int offset = symbols.getInt(symbol + ST_VALUE) + relocations.getInt(entry + R_ADDEND);
                strings.put(relocations.getInt(entry + R_OFFSET), readString(file, target.getInt(SH_OFFSET) + offset));
            }
        }
        return strings;
    }

    /**
     * Returns the file with new contents for a section. They are appended, with a new section table after them.
     *
     * @param newOffset maps an offset in the old contents to the new contents
     */
    byte[] withSectionReplaced(String section, byte[] contents, IntUnaryOperator newOffset) throws MustCompile {
        ByteBuffer relocations = section(".rela" + section);
        for (int entry = 0; entry < relocations.limit(); entry += RELOCATION_BYTES) {
            relocations.putLong(entry + R_OFFSET, newOffset.applyAsInt(relocations.getInt(entry + R_OFFSET)));
        }
        header(section).putLong(SH_OFFSET, file.limit()).putLong(SH_SIZE, contents.length);
        // The section table must be aligned, so round its offset up to a multiple of 8 bytes.
        int endOfContents = file.limit() + contents.length;
        int sectionTableOffset = (endOfContents + Long.BYTES - 1) / Long.BYTES * Long.BYTES;
        ByteBuffer result = ByteBuffer.allocate(sectionTableOffset + headers.size() * SECTION_HEADER_BYTES)
                .order(file.order());
        result.put(file.array())
                .put(contents)
                .putLong(E_SHOFF, sectionTableOffset)
                .position(sectionTableOffset);
        headers.forEach(result::put);
        return result.array();
    }
}
