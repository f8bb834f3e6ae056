package dev.pagetwin.checker.design.trace;

import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.VarInsnNode;

/**
 * Searches the bytecode of a design (the user's implementation under test) for the source lines that may write one of
 * its fields. {@link FieldWriteFinder} then chooses among these lines. For a field {@code saved}, each of the following
 * counts as a write:
 *
 * <pre>{@code
 * saved = other;          // assigns the field
 * saved[slot] = tags;     // names the field, and then stores to an array
 * saved.remove(slot);     // names the field, and then calls a library method that changes a collection
 * }</pre>
 *
 * <p>After {@code int[] alias = saved}, the write {@code alias[0] = 1} names no field, and is missed. So the scanner
 * also reports whether the code makes such an alias.
 */
final class FieldWriteScanner {
    /** The names of library methods that add to or update a collection, an array or a counter. */
    private static final Pattern ADDING_METHODS =
            Pattern.compile("(put|add|push|offer|compute|merge|set|fill|arraycopy|increment|decrement).*");

    private static final Pattern REMOVING_METHODS = Pattern.compile("(remove|clear|poll|pop|retain).*");

    /**
     * A line that may write the field.
     *
     * @param location the file and line, such as {@code Pool.java:17}
     * @param removes whether the line removes from a collection
     */
    record Write(String location, boolean removes) {}

    /** What the instructions of one source line have done so far. */
    private static final class ScannedLine {
        final String location;

        boolean hasNamedField;

        /** The types of the arrays and collections that the line has read from the field. */
        final Set<Type> loadedContainerTypes = new HashSet<>();

        ScannedLine(String location) {
            this.location = location;
        }

        /** Whether the call has a parameter that could take an array or collection that was read from the field. */
        boolean mayPassFieldTo(MethodInsnNode call) {
            return Stream.of(Type.getArgumentTypes(call.desc)).anyMatch(loadedContainerTypes::contains);
        }
    }

    private final Class<?> design;

    /** An access to a field with any of these names counts as an access to the field that is searched for. */
    private final Set<String> fieldNames;

    /** The methods that were already scanned, such as {@code example.Pool.free}. */
    private final Set<String> scannedMethods = new HashSet<>();

    private final Set<Write> writes = new LinkedHashSet<>();
    private boolean hasFoundAlias;

    private FieldWriteScanner(Class<?> design, Set<String> fieldNames) {
        this.design = design;
        this.fieldNames = fieldNames;
    }

    /** Scans a method of the design, and the user's methods that it calls. */
    static FieldWriteScanner scan(Class<?> design, String methodName, Set<String> fieldNames) {
        FieldWriteScanner scanner = new FieldWriteScanner(design, fieldNames);
        scanner.scanMethodsNamed(design, methodName);
        return scanner;
    }

    Set<Write> writes() {
        return Collections.unmodifiableSet(writes);
    }

    /** Whether the code copies the field's array or collection to a local variable, or passes it to a user's method. */
    boolean hasFoundAlias() {
        return hasFoundAlias;
    }

    /**
     * Scans the methods with this name, and their lambdas, in a class and its superclasses. Stops at the first class
     * that is not the user's.
     */
    private void scanMethodsNamed(Class<?> start, String name) {
        for (Class<?> type = start;
                type != null && CallSourceLocation.isUserClass(type, design);
                type = type.getSuperclass()) {
            if (scannedMethods.add(type.getName() + "." + name)) {
                ClassNode code = CallSourceLocation.readBytecode(type);
                for (MethodNode method : code.methods) {
                    if (method.name.equals(name) || method.name.startsWith("lambda$" + name + "$")) {
                        scanMethod(type, code, method);
                    }
                }
            }
        }
    }

    private void scanMethod(Class<?> type, ClassNode code, MethodNode method) {
        ScannedLine line = new ScannedLine(/* location= */ "");
        for (AbstractInsnNode instruction : method.instructions) {
            if (instruction instanceof LineNumberNode number) {
                line = new ScannedLine(CallSourceLocation.formatLine(type, code.sourceFile, number.line));
            } else if (instruction instanceof FieldInsnNode field && fieldNames.contains(field.name)) {
                scanFieldAccess(field, line);
            } else if (line.hasNamedField && isArrayStore(instruction.getOpcode())) {
                writes.add(new Write(line.location, /* removes= */ false));
            } else if (instruction instanceof MethodInsnNode call) {
                scanCall(call, line);
            }
        }
    }

    /** Notes an assignment to the field, or a read of the container that the field holds. */
    private void scanFieldAccess(FieldInsnNode field, ScannedLine line) {
        line.hasNamedField = true;
        if (field.getOpcode() == Opcodes.PUTFIELD) {
            writes.add(new Write(line.location, /* removes= */ false));
        } else if (isContainer(field)) {
            line.loadedContainerTypes.add(Type.getType(field.desc));
            boolean isCopiedToVariable =
                    field.getNext() instanceof VarInsnNode store && store.getOpcode() == Opcodes.ASTORE;
            hasFoundAlias |= isCopiedToVariable;
        }
    }

    /** Follows a call into the user's code, or notes a call that changes a library's collection. */
    private void scanCall(MethodInsnNode call, ScannedLine line) {
        // A constructor does not count, since its object is not yet a part of the design.
        if (call.name.equals("<init>")) {
            return;
        }
        Class<?> userClass = findUserClass(call.owner);
        if (userClass != null) {
            hasFoundAlias |= line.mayPassFieldTo(call);
            // If the callee is in a supertype of the design, the design may override it. So start at the design then.
            Class<?> start = userClass.isAssignableFrom(design) ? design : userClass;
            scanMethodsNamed(start, call.name);
            return;
        }
        boolean removes = REMOVING_METHODS.matcher(call.name).matches();
        boolean adds = ADDING_METHODS.matcher(call.name).matches();
        if (line.hasNamedField && (removes || adds)) {
            writes.add(new Write(line.location, removes));
        }
    }

    private static boolean isArrayStore(int opcode) {
        return opcode >= Opcodes.IASTORE && opcode <= Opcodes.SASTORE;
    }

    /**
     * Whether the field holds a container: an array, or an object of a library class such as {@code HashMap}. Aliases
     * matter only for containers, since a write to an object of the user's class always names one of its fields.
     */
    private boolean isContainer(FieldInsnNode field) {
        Type type = Type.getType(field.desc);
        return type.getSort() == Type.ARRAY
                || (type.getSort() == Type.OBJECT && findUserClass(type.getInternalName()) == null);
    }

    /** The class with this internal name if it is the user's; else null. */
    private @Nullable Class<?> findUserClass(String internalName) {
        try {
            Class<?> type =
                    Class.forName(internalName.replace('/', '.'), /* initialize= */ false, design.getClassLoader());
            return CallSourceLocation.isUserClass(type, design) ? type : null;
        } catch (ClassNotFoundException | LinkageError e) {
            // A class that cannot be loaded has not run.
            return null;
        }
    }
}
