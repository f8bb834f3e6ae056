package dev.pagetwin.checker.linux.series.reuse;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Corrects the line numbers in {@code .debug_line} (section 6.2 of DWARF 5), in the GNU assembler's format only. The
 * program changes {@code line} in relative steps, so a row's <i>shift</i> carries over to all later rows. For rows with
 * the shifts 0, 3, 3 and 0, this inserts "add 3" before the second and "add -3" before the fourth.
 */
final class LineProgram {
    private static final String SECTION = ".debug_line";

    // Offsets in the header.
    private static final int LINE_BASE_OFFSET = 15;
    private static final int LINE_RANGE_OFFSET = 16;
    private static final int OPCODE_BASE_OFFSET = 17;
    /** A table with one byte for each standard opcode, from opcode 1 on: the number of its operands. */
    private static final int OPERAND_COUNTS_OFFSET = 18;

    // The values with which the standard starts the registers of the state machine.
    private static final int INITIAL_FILE = 1;
    private static final int INITIAL_LINE = 1;

    /** One column: the path (1) as DW_FORM_line_strp (0x1f). */
    private static final byte[] DIRECTORY_FORMAT = {1, 1, 0x1f};
    /** Two columns: the path (1) as DW_FORM_line_strp (0x1f), and its directory (2) as DW_FORM_udata (0x0f). */
    private static final byte[] FILE_FORMAT = {2, 1, 0x1f, 2, 0x0f};

    // The opcodes, named as in the standard. END_SEQUENCE is the second opcode of an EXTENDED instruction.
    private static final int EXTENDED = 0;
    private static final int COPY = 1;
    private static final int ADVANCE_LINE = 3;
    private static final int SET_FILE = 4;
    private static final int FIXED_ADVANCE_PC = 9;
    private static final int END_SEQUENCE = 1;

    private final ElfObject object;
    private final ByteBuffer in;

    private final List<String> files = new ArrayList<>();

    private int file = INITIAL_FILE;
    /** The state machine's register for the line, in the old program. */
    private int line = INITIAL_LINE;
    /** How far the new program's line is ahead of the old program's. */
    private int shift;

    private LineProgram(ElfObject object) throws MustCompile {
        this.object = object;
        in = object.section(SECTION);
    }

    static LineProgram read(ElfObject object) throws MustCompile {
        LineProgram program = new LineProgram(object);
        program.readHeader();
        return program;
    }

    List<String> files() {
        return files;
    }

    private void readHeader() throws MustCompile {
        DwarfUnit.requireOnlyOneIn(in);
        // The header holds only references to the paths, which are stored in another section.
        Map<Integer, String> pathByReferenceOffset = object.stringReferences(SECTION);
        // The tables of directories and files follow the table of operand counts.
        int standardOpcodes = firstSpecialOpcode() - 1;
        in.position(OPERAND_COUNTS_OFFSET + standardOpcodes);
        List<String> directories = new ArrayList<>();
        for (int left = readTableSize(DIRECTORY_FORMAT); left > 0; left--) {
            directories.add(readPath(pathByReferenceOffset));
        }
        for (int left = readTableSize(FILE_FORMAT); left > 0; left--) {
            String name = readPath(pathByReferenceOffset);
            String directory = directories.get(Leb128.readUnsigned(in));
            files.add(name.startsWith("/") ? name : directory + "/" + name);
        }
    }

    /** The field opcode_base. Opcodes from 1 up to it are standard, and the rest are special. */
    private int firstSpecialOpcode() {
        return in.get(OPCODE_BASE_OFFSET);
    }

    private int readTableSize(byte[] format) throws MustCompile {
        for (byte expected : format) {
            if (in.get() != expected) {
                throw new MustCompile("the line table has unknown columns");
            }
        }
        return Leb128.readUnsigned(in);
    }

    /** In an object that is not linked yet, a reference's relocation says which string it means. */
    private String readPath(Map<Integer, String> pathByReferenceOffset) throws MustCompile {
        String path = pathByReferenceOffset.get(in.position());
        if (path == null) {
            throw new MustCompile("the line table has a path without a relocation");
        }
        skipBytes(Integer.BYTES); // the reference itself
        return path;
    }

    private void skipBytes(int count) {
        in.position(in.position() + count);
    }

    byte[] renumber(MovedLines moved) throws MustCompile {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        // The new offset of each old byte, for moving the relocations.
        int[] newOffsets = new int[in.limit()];
        // The header has been read already.
        copyReadBytes(0, out, newOffsets);
        while (in.hasRemaining()) {
            int instructionStart = in.position();
            boolean emitsRow = executeInstruction();
            if (emitsRow) {
                adjustShift(moved, out);
            }
            copyReadBytes(instructionStart, out, newOffsets);
        }
        ByteBuffer program = ByteBuffer.wrap(out.toByteArray()).order(in.order());
        // Update the unit's length.
        program.putInt(0, out.size() - Integer.BYTES);
        return object.withSectionReplaced(SECTION, program.array(), offset -> newOffsets[offset]);
    }

    private void copyReadBytes(int start, ByteArrayOutputStream out, int[] newOffsets) {
        for (int offset = start; offset < in.position(); offset++) {
            newOffsets[offset] = out.size();
            out.write(in.get(offset));
        }
    }

    private void adjustShift(MovedLines moved, ByteArrayOutputStream out) throws MustCompile {
        int wantedShift = moved.newLineNumber(files.get(file), line) - line;
        if (wantedShift != shift) {
            out.write(ADVANCE_LINE);
            out.writeBytes(Leb128.encodeSigned(wantedShift - shift));
            shift = wantedShift;
        }
    }

    /** Executes the next instruction, and returns whether it emits a row whose line must be corrected. */
    private boolean executeInstruction() {
        int opcode = Byte.toUnsignedInt(in.get());
        if (opcode >= firstSpecialOpcode()) {
            // A special opcode advances both the address and the line, and emits a row. The formula for the line is
            // from the standard.
            int adjustedOpcode = opcode - firstSpecialOpcode();
            int lineRange = Byte.toUnsignedInt(in.get(LINE_RANGE_OFFSET));
            int lineBase = in.get(LINE_BASE_OFFSET);
            line += lineBase + adjustedOpcode % lineRange;
            return true;
        }
        switch (opcode) {
            case EXTENDED -> {
                int length = Leb128.readUnsigned(in);
                // The end of a sequence resets the registers, in the old and the new program alike.
                if (in.get(in.position()) == END_SEQUENCE) {
                    file = INITIAL_FILE;
                    line = INITIAL_LINE;
                    shift = 0;
                }
                skipBytes(length);
            }
            case ADVANCE_LINE -> line += Leb128.readSigned(in);
            case SET_FILE -> file = Leb128.readUnsigned(in);
            case FIXED_ADVANCE_PC -> skipBytes(Short.BYTES); // its operand
            default -> skipOperandsOf(opcode);
        }
        // END_SEQUENCE emits a row too, but the line of that row does not matter.
        return opcode == COPY;
    }

    private void skipOperandsOf(int standardOpcode) {
        int operands = in.get(OPERAND_COUNTS_OFFSET + standardOpcode - 1);
        for (int i = 0; i < operands; i++) {
            Leb128.readUnsigned(in);
        }
    }
}
