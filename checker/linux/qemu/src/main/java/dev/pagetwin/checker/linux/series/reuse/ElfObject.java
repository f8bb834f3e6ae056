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
 * An editable copy of a relocatable, little-endian ELF64 object; any other format throws {@link MustCompile}. The
 * constants are offsets in the structs of {@code elf.h}. Of a 64-bit field, only the low 32 bits are read.
 */
final class ElfObject {
    /** The magic number, then ELFCLASS64 and ELFDATA2LSB. */
    private static final String IDENTIFICATION = "\177ELF\2\1";

    // Elf64_Ehdr, the header of the file.
    private static final int E_SHOFF = 40;
    private static final int E_SHNUM = 60;
    private static final int E_SHSTRNDX = 62;

    // Elf64_Shdr, the header of a section, and two bits of its sh_flags.
    private static final int SECTION_HEADER_BYTES = 64;
    private static final int SH_NAME = 0;
    private static final int SH_FLAGS = 8;
    private static final int SH_OFFSET = 24;
    private static final int SH_SIZE = 32;
    private static final int SHF_EXECINSTR = 4;
    private static final int SHF_COMPRESSED = 0x800;

    // Elf64_Rela, a relocation.
    private static final int RELOCATION_BYTES = 24;
    private static final int R_OFFSET = 0;
    private static final int R_INFO = 8;
    /** The upper 32 bits of r_info are the index of the relocation's symbol. */
    private static final int R_INFO_SYMBOL_INDEX = R_INFO + Integer.BYTES;

    private static final int R_ADDEND = 16;

    // Elf64_Sym, a symbol.
    private static final int SYMBOL_BYTES = 24;
    private static final int ST_SHNDX = 6;
    private static final int ST_VALUE = 8;

    private final ByteBuffer file;
    private final List<ByteBuffer> headers = new ArrayList<>();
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
        int nameTableOffset = headers.get(file.getChar(E_SHSTRNDX)).getInt(SH_OFFSET);
        for (ByteBuffer header : headers) {
            names.add(readString(file, nameTableOffset + header.getInt(SH_NAME)));
        }
    }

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

    /** Writing to the result changes this object. */
    ByteBuffer section(String name) throws MustCompile {
        ByteBuffer header = header(name);
        return file.slice(header.getInt(SH_OFFSET), header.getInt(SH_SIZE)).order(file.order());
    }

    /**
     * Returns the strings that a section's relocations point to, by the pointer's offset. Every pointer that is not to
     * code is assumed to point to a string.
     */
    Map<Integer, String> stringReferences(String section) throws MustCompile {
        ByteBuffer relocations = section(".rela" + section);
        ByteBuffer symbols = section(".symtab");
        Map<Integer, String> strings = new HashMap<>();
        for (int entry = 0; entry < relocations.limit(); entry += RELOCATION_BYTES) {
            int symbolOffset = relocations.getInt(entry + R_INFO_SYMBOL_INDEX) * SYMBOL_BYTES;
            // The pointer's target is in the section that holds the symbol.
            ByteBuffer targetHeader = headers.get(symbols.getChar(symbolOffset + ST_SHNDX));
            boolean targetIsCode = hasFlag(targetHeader, SHF_EXECINSTR);
            if (!targetIsCode) {
                int offsetInTarget = symbols.getInt(symbolOffset + ST_VALUE) + relocations.getInt(entry + R_ADDEND);
                int pointerOffset = relocations.getInt(entry + R_OFFSET);
                strings.put(pointerOffset, readString(file, targetHeader.getInt(SH_OFFSET) + offsetInTarget));
            }
        }
        return strings;
    }

    /**
     * Returns the old file, followed by a section's new contents and a new section table. This object must not be used
     * afterwards. {@code newOffset} moves the relocations.
     */
    byte[] withSectionReplaced(String section, byte[] contents, IntUnaryOperator newOffset) throws MustCompile {
        ByteBuffer relocations = section(".rela" + section);
        for (int entry = 0; entry < relocations.limit(); entry += RELOCATION_BYTES) {
            relocations.putLong(entry + R_OFFSET, newOffset.applyAsInt(relocations.getInt(entry + R_OFFSET)));
        }
        header(section).putLong(SH_OFFSET, file.limit()).putLong(SH_SIZE, contents.length);
        int endOfContents = file.limit() + contents.length;
        int sectionTableOffset = Math.ceilDiv(endOfContents, Long.BYTES) * Long.BYTES;
        ByteBuffer result = ByteBuffer.allocate(sectionTableOffset + headers.size() * SECTION_HEADER_BYTES)
                .order(file.order());
        result.put(file.array()).put(contents);
        result.putLong(E_SHOFF, sectionTableOffset);
        result.position(sectionTableOffset);
        headers.forEach(result::put);
        return result.array();
    }
}
