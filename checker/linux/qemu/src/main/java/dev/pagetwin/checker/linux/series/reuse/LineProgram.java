package dev.pagetwin.checker.linux.series.reuse;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** An object's {@code .debug_line}, as GNU as writes it. See section 6.2 of DWARF 5. */
final class LineProgram {
    private static final String SECTION = ".debug_line";

    // Offsets in the header.
    private static final int VERSION = 4;
    private static final int LINE_BASE = 15;
    private static final int LINE_RANGE = 16;
    private static final int OPCODE_BASE = 17;

    /** One column: the path, as DW_FORM_line_strp. */
    private static final byte[] DIRECTORY_FORMAT = {1, 1, 0x1f};
    /** Two columns: the path, and the index of its directory as DW_FORM_udata. */
    private static final byte[] FILE_FORMAT = {2, 1, 0x1f, 2, 0x0f};

    private static final int EXTENDED = 0;
    private static final int COPY = 1;
    private static final int ADVANCE_LINE = 3;
    private static final int SET_FILE = 4;
    private static final int FIXED_ADVANCE_PC = 9;
    private static final int END_SEQUENCE = 1;

    private final ElfObject object;
    private final ByteBuffer in;
    private final List<String> files = new ArrayList<>();

    private int file = 1;
    private int line = 1;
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

    /** Refuses a debug section unless it is a single unit of 32-bit DWARF 5. */
    static void requireOneUnit(ByteBuffer section) throws MustCompile {
        if (section.getInt(0) != section.limit() - Integer.BYTES || section.getChar(VERSION) != 5) {
            throw new MustCompile("the debug information is not one unit of DWARF 5");
        }
    }

    /** The paths of the source files, by their numbers in the debug information. */
    List<String> files() {
        return files;
    }

    private void readHeader() throws MustCompile {
        requireOneUnit(in);
        Map<Integer, String> strings = object.stringReferences(SECTION);
        in.position(OPCODE_BASE + in.get(OPCODE_BASE));
        List<String> directories = new ArrayList<>();
        for (int left = readTableSize(DIRECTORY_FORMAT); left > 0; left--) {
            directories.add(readPath(strings));
        }
        for (int left = readTableSize(FILE_FORMAT); left > 0; left--) {
            String name = readPath(strings);
            String directory = directories.get(Leb128.unsigned(in));
            files.add(name.startsWith("/") ? name : directory + "/" + name);
        }
    }

    private int readTableSize(byte[] format) throws MustCompile {
        for (byte expected : format) {
            if (in.get() != expected) {
                throw new MustCompile("the line table has unknown columns");
            }
        }
        return Leb128.unsigned(in);
    }

    private String readPath(Map<Integer, String> strings) throws MustCompile {
        String path = strings.get(in.position());
        if (path == null) {
            throw new MustCompile("the line table has a path without a relocation");
        }
        in.getInt();
        return path;
    }

    /** Returns the whole object, with an advance of the line inserted before each row that needs one. */
    byte[] renumber(MovedLines moved) throws MustCompile {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int[] newOffsets = new int[in.limit()];
        int copied = 0;
        while (copied < in.limit()) {
            boolean inHeader = copied == 0;
            if (!inHeader && execute()) {
                int wanted = moved.newLine(files.get(file), line) - line;
                if (wanted != shift) {
                    out.write(ADVANCE_LINE);
                    out.writeBytes(Leb128.encodeSigned(wanted - shift));
                    shift = wanted;
                }
            }
            for (; copied < in.position(); copied++) {
                newOffsets[copied] = out.size();
                out.write(in.get(copied));
            }
        }
        ByteBuffer program = ByteBuffer.wrap(out.toByteArray()).order(in.order());
        program.putInt(0, out.size() - Integer.BYTES);
        return object.replacing(SECTION, program.array(), offset -> newOffsets[offset]);
    }

    /** Executes the next instruction, and returns whether it adds a row with a line. */
    private boolean execute() {
        int opcode = Byte.toUnsignedInt(in.get());
        if (opcode >= in.get(OPCODE_BASE)) {
            line += in.get(LINE_BASE) + (opcode - in.get(OPCODE_BASE)) % Byte.toUnsignedInt(in.get(LINE_RANGE));
            return true;
        }
        switch (opcode) {
            case EXTENDED -> {
                int length = Leb128.unsigned(in);
                if (in.get(in.position()) == END_SEQUENCE) {
                    file = 1;
                    line = 1;
                    shift = 0;
                }
                in.position(in.position() + length);
            }
            case ADVANCE_LINE -> line += Leb128.signed(in);
            case SET_FILE -> file = Leb128.unsigned(in);
            case FIXED_ADVANCE_PC -> in.getChar();
            default -> {
                for (int operands = in.get(OPCODE_BASE + opcode); operands > 0; operands--) {
                    Leb128.unsigned(in);
                }
            }
        }
        return opcode == COPY;
    }
}
