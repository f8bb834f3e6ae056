package dev.pagetwin.checker.linux.series.reuse;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Corrects the line numbers in {@code .debug_info} in place, or throws {@link MustCompile} if one does not fit. See
 * section 7.5 of DWARF 5, whose constants are named here without {@code DW_}. An entry's values follow the code of its
 * abbreviation, except that an implicit constant is stored in {@code .debug_abbrev}.
 */
final class DebugEntries {
    private static final int NO_FILE = -1;

    /** Ends the list of abbreviations, and the attributes of each. */
    private static final int END_OF_LIST = 0;

    private static final int MAX_DATA1 = 0xff;

    private static final int MAX_DATA2 = 0xffff;

    /** The size of the header of a DWARF 5 compilation unit, after which its entries begin. */
    private static final int HEADER_BYTES = 12;

    private static final int AT_DECL_FILE = 0x3a;
    private static final int AT_DECL_LINE = 0x3b;
    private static final int AT_SPECIFICATION = 0x47;
    private static final int AT_CALL_FILE = 0x58;
    private static final int AT_CALL_LINE = 0x59;

    private static final int FORM_ADDR = 0x01;
    private static final int FORM_DATA2 = 0x05;
    private static final int FORM_DATA4 = 0x06;
    private static final int FORM_DATA8 = 0x07;
    private static final int FORM_STRING = 0x08;
    private static final int FORM_DATA1 = 0x0b;
    private static final int FORM_FLAG = 0x0c;
    private static final int FORM_SDATA = 0x0d;
    private static final int FORM_STRP = 0x0e;
    private static final int FORM_UDATA = 0x0f;
    private static final int FORM_REF4 = 0x13;
    private static final int FORM_SEC_OFFSET = 0x17;
    private static final int FORM_EXPRLOC = 0x18;
    private static final int FORM_FLAG_PRESENT = 0x19;
    private static final int FORM_LINE_STRP = 0x1f;
    private static final int FORM_IMPLICIT_CONST = 0x21;

    /**
     * {@code constantOffset} is where an implicit constant is in {@code .debug_abbrev}. For other forms,
     * {@code constant} is 0.
     */
    private record Attribute(int id, int form, int constantOffset, int constant) {}

    private final ByteBuffer entries;
    private final ByteBuffer abbreviations;
    private final List<String> files;

    private final MovedLines moved;
    /** The file number of each entry so far, by the entry's offset. */
    private final Map<Integer, Integer> fileByEntry = new HashMap<>();

    private final Map<Attribute, Integer> writtenConstants = new HashMap<>();

    DebugEntries(ElfObject object, List<String> files, MovedLines moved) throws MustCompile {
        entries = object.section(".debug_info");
        abbreviations = object.section(".debug_abbrev");
        this.files = files;
        this.moved = moved;
    }

    void renumber() throws MustCompile {
        DwarfUnit.requireOnlyOneIn(entries);
        Map<Integer, List<Attribute>> attributesByCode = readAbbreviations();
        entries.position(HEADER_BYTES);
        while (entries.hasRemaining()) {
            int entryOffset = entries.position();
            int code = Leb128.readUnsigned(entries);
            // Entries form a tree, and code 0 ends a list of children. That code has no abbreviation, and so no
            // attributes.
            renumberEntry(entryOffset, attributesByCode.getOrDefault(code, List.of()));
        }
    }

    private Map<Integer, List<Attribute>> readAbbreviations() {
        Map<Integer, List<Attribute>> attributesByCode = new HashMap<>();
        for (int code = Leb128.readUnsigned(abbreviations);
                code != END_OF_LIST;
                code = Leb128.readUnsigned(abbreviations)) {
            // Skip the kind of entry (its DW_TAG), and the byte that says whether the entry has children.
            Leb128.readUnsigned(abbreviations);
            abbreviations.get();
            List<Attribute> attributes = new ArrayList<>();
            for (Attribute next = readAttribute(); next.id != END_OF_LIST; next = readAttribute()) {
                attributes.add(next);
            }
            attributesByCode.put(code, attributes);
        }
        return attributesByCode;
    }

    private Attribute readAttribute() {
        int id = Leb128.readUnsigned(abbreviations);
        int form = Leb128.readUnsigned(abbreviations);
        int constantOffset = abbreviations.position();
        int constant = form == FORM_IMPLICIT_CONST ? Leb128.readSigned(abbreviations) : 0;
        return new Attribute(id, form, constantOffset, constant);
    }

    /** The attribute for the file comes before that for the line. */
    private void renumberEntry(int entryOffset, List<Attribute> attributes) throws MustCompile {
        int file = NO_FILE;
        for (Attribute attribute : attributes) {
            int valueOffset = entries.position();
            int value = readValue(attribute);
            switch (attribute.id) {
                // In a definition, this attribute holds the offset of the entry for the earlier declaration. The
                // definition inherits the file of that declaration, unless it names a file itself.
                case AT_SPECIFICATION -> file = fileByEntry.getOrDefault(value, NO_FILE);
                case AT_DECL_FILE, AT_CALL_FILE -> file = value;
                case AT_DECL_LINE, AT_CALL_LINE ->
                    writeLine(attribute, valueOffset, moved.newLineNumber(files.get(file), value));
                default -> {}
            }
        }
        fileByEntry.put(entryOffset, file);
    }

    /** Any value but a number of at most 32 bits is skipped, and gives 0. */
    private int readValue(Attribute attribute) throws MustCompile {
        return switch (attribute.form) {
            // These two forms take no bytes in the entry.
            case FORM_IMPLICIT_CONST -> attribute.constant;
            case FORM_FLAG_PRESENT -> 0;
            case FORM_DATA1, FORM_FLAG -> Byte.toUnsignedInt(entries.get());
            // A char serves as an unsigned 16-bit number.
            case FORM_DATA2 -> entries.getChar();
            case FORM_DATA4, FORM_REF4, FORM_STRP, FORM_LINE_STRP, FORM_SEC_OFFSET -> entries.getInt();
            case FORM_SDATA -> Leb128.readSigned(entries);
            case FORM_UDATA -> Leb128.readUnsigned(entries);
            case FORM_ADDR, FORM_DATA8 -> skip(Long.BYTES);
            // An expression has its length in front.
            case FORM_EXPRLOC -> skip(Leb128.readUnsigned(entries));
            case FORM_STRING -> skip(lengthOfStringWithNul());
            default -> throw new MustCompile("the debug information has the unknown form " + attribute.form);
        };
    }

    private int lengthOfStringWithNul() {
        int length = 0;
        while (entries.get(entries.position() + length) != 0) {
            length++;
        }
        return length + 1;
    }

    private int skip(int bytes) {
        entries.position(entries.position() + bytes);
        return 0;
    }

    private void writeLine(Attribute attribute, int offset, int line) throws MustCompile {
        if (attribute.form == FORM_DATA1 && line <= MAX_DATA1) {
            entries.put(offset, (byte) line);
        } else if (attribute.form == FORM_DATA2 && line <= MAX_DATA2) {
            entries.putChar(offset, (char) line);
        } else if (attribute.form == FORM_IMPLICIT_CONST && constantCanHold(attribute, line)) {
            writtenConstants.put(attribute, line);
            abbreviations.put(attribute.constantOffset, Leb128.encodeSigned(line));
        } else {
            throw new MustCompile("the debug information has no room for line " + line);
        }
    }

    /** All entries of an abbreviation share the constant, so they must all need the same number, of the old length. */
    private boolean constantCanHold(Attribute attribute, int line) {
        int lineOfEarlierEntries = writtenConstants.getOrDefault(attribute, line);
        return lineOfEarlierEntries == line
                && Leb128.encodeSigned(line).length == Leb128.encodeSigned(attribute.constant).length;
    }
}
