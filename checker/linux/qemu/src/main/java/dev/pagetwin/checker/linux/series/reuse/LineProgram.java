package dev.pagetwin.checker.linux.series.reuse;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Corrects the line numbers in the section {@code .debug_line} of an object file. If a patch only moves code to other
 * lines, the old object file can be reused once its line numbers are corrected. {@link MovedLines} supplies the new
 * numbers. Only the format of the GNU assembler is understood. For any other format, {@link MustCompile} says that the
 * object cannot be reused.
 *
 * <p>The section has a header with the source files, and then a program for a small state machine (section 6.2 of DWARF
 * 5). The program's instructions change the registers {@code file} and {@code line}. Some instructions also emit a row
 * of the line table, which maps an address to the current file and line.
 *
 * <p>This class runs the program and copies it. Each row has a <i>shift</i>, the distance by which its source line has
 * moved. The program changes {@code line} only in relative steps, so a shift carries over to all later rows. Where the
 * shift changes, this class inserts an instruction that adds the difference to {@code line}. For example, if four rows
 * have the shifts 0, 3, 3 and 0, it inserts "add 3" before the second row, and "add -3" before the fourth.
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

    /**
     * The expected description of the directory table. The bytes say that it has 1 column, which is the path (1) in the
     * form DW_FORM_line_strp (0x1f).
     */
    private static final byte[] DIRECTORY_FORMAT = {1, 1, 0x1f};
    /**
     * The expected description of the file table. The bytes say that it has 2 columns: the path (1) as
     * DW_FORM_line_strp (0x1f), and the index of its directory (2) as DW_FORM_udata (0x0f).
     */
    private static final byte[] FILE_FORMAT = {2, 1, 0x1f, 2, 0x0f};

    // The opcodes, named as in the standard. END_SEQUENCE is the second opcode of an EXTENDED instruction.
    private static final int EXTENDED = 0;
    private static final int COPY = 1;
    private static final int ADVANCE_LINE = 3;
    private static final int SET_FILE = 4;
    private static final int FIXED_ADVANCE_PC = 9;
    private static final int END_SEQUENCE = 1;

    private final ElfObject object;
    /** The old section. Its position is the next byte to read. */
    private final ByteBuffer in;

    private final List<String> files = new ArrayList<>();

    /** The state machine's register for the number of the source file. */
    private int file = INITIAL_FILE;
    /** The state machine's register for the line, in the old program. */
    private int line = INITIAL_LINE;
    /** How far the new program's line is ahead of the old program's. */
    private int shift;

    private LineProgram(ElfObject object) throws MustCompile {
        this.object = object;
        in = object.section(SECTION);
    }

    /** Reads the header of an object's line table, so that {@link #files} and {@link #renumber} can be called. */
    static LineProgram read(ElfObject object) throws MustCompile {
        LineProgram program = new LineProgram(object);
        program.readHeader();
        return program;
    }

    /** The paths of the source files, by their numbers in the debug information. */
    List<String> files() {
        return files;
    }

    /** Reads the tables of directories and files, and stops at the program's first instruction. */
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

    /**
     * Returns the header's field opcode_base, which divides the opcodes into three kinds. Opcode 0 is EXTENDED. The
     * opcodes from 1 to opcode_base - 1 are called standard, and all higher opcodes are called special.
     */
    private int firstSpecialOpcode() {
        return in.get(OPCODE_BASE_OFFSET);
    }

    /** Checks that a table has the expected columns, and returns its number of rows. */
    private int readTableSize(byte[] format) throws MustCompile {
        for (byte expected : format) {
            if (in.get() != expected) {
                throw new MustCompile("the line table has unknown columns");
            }
        }
        return Leb128.readUnsigned(in);
    }

    /** Reads a reference to a path. In an object that is not linked yet, its relocation says which string it means. */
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

    /**
     * Returns the bytes of the whole object file, with an {@code ADVANCE_LINE} inserted before each row at which the
     * shift changes.
     */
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

    /** Copies the old bytes from {@code start} up to the next byte to read, and records their new offsets. */
    private void copyReadBytes(int start, ByteArrayOutputStream out, int[] newOffsets) {
        for (int offset = start; offset < in.position(); offset++) {
            newOffsets[offset] = out.size();
            out.write(in.get(offset));
        }
    }

    /** Inserts an {@code ADVANCE_LINE} if the current row's line has moved by another distance than the last row's. */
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
