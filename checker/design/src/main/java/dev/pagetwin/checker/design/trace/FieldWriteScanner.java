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
 * Finds the lines that may write a field: they assign it, or name it and then store to an array or change a collection.
 * A write through an alias is missed, so the scanner also reports whether the code makes one.
 */
final class FieldWriteScanner {
    private static final Pattern ADDING_METHODS =
            Pattern.compile("(put|add|push|offer|compute|merge|set|fill|arraycopy|increment|decrement).*");

    private static final Pattern REMOVING_METHODS = Pattern.compile("(remove|clear|poll|pop|retain).*");

    record Write(String location, boolean removes) {}

    private static final class ScannedLine {
        final String location;

        boolean hasNamedField;

        /** The types of the arrays and collections that the line has read from the field. */
        final Set<Type> loadedContainerTypes = new HashSet<>();

        ScannedLine(String location) {
            this.location = location;
        }

        boolean mayPassFieldTo(MethodInsnNode call) {
            return Stream.of(Type.getArgumentTypes(call.desc)).anyMatch(loadedContainerTypes::contains);
        }
    }

    private final Class<?> design;

    private final Set<String> fieldNames;

    private final Set<String> scannedMethods = new HashSet<>();

    private final Set<Write> writes = new LinkedHashSet<>();
    private boolean hasFoundAlias;

    private FieldWriteScanner(Class<?> design, Set<String> fieldNames) {
        this.design = design;
        this.fieldNames = fieldNames;
    }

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

    private void scanCall(MethodInsnNode call, ScannedLine line) {
        // A constructor does not count, since its object is not yet a part of the design.
        if (call.name.equals("<init>")) {
            return;
        }
        Class<?> userClass = findUserClass(call.owner);
        if (userClass != null) {
            hasFoundAlias |= line.mayPassFieldTo(call);
            // The design may override a method of its supertype.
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
     * An array or a library's object. Only their aliases matter: a write to a user's object names one of its fields.
     */
    private boolean isContainer(FieldInsnNode field) {
        Type type = Type.getType(field.desc);
        return type.getSort() == Type.ARRAY
                || (type.getSort() == Type.OBJECT && findUserClass(type.getInternalName()) == null);
    }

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
