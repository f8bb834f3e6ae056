package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Reads structures and enumerations from a kernel's BTF, as {@code Documentation/bpf/btf.rst} defines it. */
final class Btf {
    private static final short MAGIC = (short) 0xeb9f;

    // The positions of the header's fields, in bytes.
    private static final int HEADER_LENGTH_FIELD = 4;
    private static final int TYPES_START_FIELD = 8;
    private static final int TYPES_LENGTH_FIELD = 12;
    private static final int NAMES_START_FIELD = 16;

    private static final int MIN_HEADER_BYTES = 24;

    // Byte offsets in a type, a member or an enumerator, whose first word is its name.
    private static final int TYPE_INFO_FIELD = 4;
    private static final int TYPE_SIZE_FIELD = 8;
    private static final int MEMBER_TYPE_FIELD = 4;
    private static final int MEMBER_OFFSET_FIELD = 8;
    private static final int ENUMERATOR_VALUE_FIELD = 4;

    /** The kinds of type whose record is followed by more data. */
    private static final int INT = 1,
            ARRAY = 3,
            STRUCT = 4,
            UNION = 5,
            ENUM = 6,
            PROTOTYPE = 13,
            VARIABLE = 14,
            SECTION = 15,
            DECLARATION_TAG = 17,
            ENUM64 = 19;

    private static final int TYPE_BYTES = 12, MEMBER_BYTES = 12, ENUMERATOR_BYTES = 8;

    /** The second word of a type has its kind in bits 24 to 28, and its number of items in the low 16 bits. */
    private static final int KIND_SHIFT = 24, KIND_MASK = 0x1f, COUNT_MASK = 0xffff;

    /** The higher bits of a member's third word hold the width of a bit field. */
    private static final int BIT_OFFSET_MASK = 0xffffff;

    /** {@code size} is in bytes. The {@code count} members or enumerators start at {@code itemsStart}. */
    private record Type(int kind, int size, int count, int itemsStart) {
        int end() {
            return itemsStart
                    + switch (kind) {
                        case INT, VARIABLE, DECLARATION_TAG -> Integer.BYTES;
                        case ARRAY -> 3 * Integer.BYTES;
                        case STRUCT, UNION -> count * MEMBER_BYTES;
                        case ENUM -> count * ENUMERATOR_BYTES;
                        case SECTION, ENUM64 -> count * 3 * Integer.BYTES;
                        case PROTOTYPE -> count * 2 * Integer.BYTES;
                        default -> 0;
                    };
        }
    }

    private final ByteBuffer data;
    private final int namesStart;

    /** Type ids start at 1, so the type with id n is at index n - 1. */
    private final List<Type> types = new ArrayList<>();

    private final Map<String, Type> structs = new HashMap<>();
    private final Map<String, Long> enumerators = new HashMap<>();

    private Btf(ByteBuffer data, int namesStart) {
        this.data = data;
        this.namesStart = namesStart;
    }

    /** @throws Unsupported if the bytes are not little-endian BTF */
    static Btf parse(byte[] bytes) {
        ByteBuffer data = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        if (bytes.length < MIN_HEADER_BYTES || data.getShort(0) != MAGIC) {
            throw new Unsupported("the kernel has no BTF; build it with CONFIG_DEBUG_INFO_BTF");
        }
        // The offsets in the header count from the end of the header.
        int headerEnd = data.getInt(HEADER_LENGTH_FIELD);
        Btf btf = new Btf(data, headerEnd + data.getInt(NAMES_START_FIELD));
        int at = headerEnd + data.getInt(TYPES_START_FIELD);
        int end = at + data.getInt(TYPES_LENGTH_FIELD);
        while (at < end) {
            Type type = btf.addType(at);
            at = type.end();
        }
        return btf;
    }

    private Type addType(int at) {
        int info = data.getInt(at + TYPE_INFO_FIELD);
        int kind = (info >> KIND_SHIFT) & KIND_MASK;
        int count = info & COUNT_MASK;
        int size = data.getInt(at + TYPE_SIZE_FIELD);
        Type type = new Type(kind, size, count, at + TYPE_BYTES);
        types.add(type);
        if (kind == STRUCT) {
            structs.putIfAbsent(name(at), type);
        } else if (kind == ENUM) {
            for (int item = type.itemsStart(); item < type.end(); item += ENUMERATOR_BYTES) {
                enumerators.putIfAbsent(name(item), (long) data.getInt(item + ENUMERATOR_VALUE_FIELD));
            }
        }
        return type;
    }

    private String name(int recordStart) {
        StringBuilder name = new StringBuilder();
        for (int at = namesStart + data.getInt(recordStart); data.get(at) != 0; at++) {
            name.append((char) data.get(at));
        }
        return name.toString();
    }

    @Nullable
    Long enumerator(String name) {
        return enumerators.get(name);
    }

    /** In bytes, or null if there is no such structure. */
    @Nullable
    Long sizeOf(String struct) {
        Type type = structs.get(struct);
        return type == null ? null : Long.valueOf(type.size());
    }

    /** In bytes, also within anonymous structures and unions. Null if there is no such member. */
    @Nullable
    Long offsetOf(String struct, String member) {
        Type type = structs.get(struct);
        return type == null ? null : offsetOf(type, member);
    }

    private @Nullable Long offsetOf(Type type, String member) {
        if (type.kind() != STRUCT && type.kind() != UNION) {
            return null;
        }
        for (int item = type.itemsStart(); item < type.end(); item += MEMBER_BYTES) {
            int bitOffset = data.getInt(item + MEMBER_OFFSET_FIELD) & BIT_OFFSET_MASK;
            long offset = bitOffset / Byte.SIZE;
            String name = name(item);
            if (name.equals(member)) {
                return offset;
            }
            // A member without a name is an anonymous structure or union, whose members count too.
            int typeId = data.getInt(item + MEMBER_TYPE_FIELD);
            Long inner = name.isEmpty() ? offsetOf(types.get(typeId - 1), member) : null;
            if (inner != null) {
                return offset + inner;
            }
        }
        return null;
    }
}
