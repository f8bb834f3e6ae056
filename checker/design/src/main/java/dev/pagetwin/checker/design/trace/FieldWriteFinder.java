package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.FieldChange;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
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
 * Guesses from the bytecode which line of a hook has changed a field. Answers only if exactly one line fits. A line may
 * write the field if it assigns it, or names it and then stores to an array or changes a collection. A write through an
 * alias is missed, so there is no answer if the code makes one.
 */
public final class FieldWriteFinder {
    /** Matches an index or key in a field's path, such as {@code [3]}, or a set's member in braces. */
    private static final String SUBSCRIPT = "[\\[{].*?[]}]";

    private static final Pattern ADDING_METHODS =
            Pattern.compile("(put|add|push|offer|compute|merge|set|fill|arraycopy|increment|decrement).*");

    private static final Pattern REMOVING_METHODS = Pattern.compile("(remove|clear|poll|pop|retain).*");

    private final Class<?> design;

    private final Set<String> fieldNames;

    private final Set<String> scannedMethods = new HashSet<>();

    private final Set<Write> writes = new LinkedHashSet<>();

    /** Whether the code copies the field's array or collection to a local variable, or passes it to a user's method. */
    private boolean hasFoundAlias;

    private FieldWriteFinder(Class<?> design, Set<String> fieldNames) {
        this.design = design;
        this.fieldNames = fieldNames;
    }

    /** Returns the file and line, or null. */
    public static @Nullable String lineOf(Class<?> design, String hook, FieldChange change) {
        FieldWriteFinder finder = new FieldWriteFinder(design, fieldNamesIn(change.field()));
        finder.scanMethodsNamed(design, hook);
        if (finder.hasFoundAlias) {
            // The field's contents are also in a local variable or a parameter, so any line could have changed them.
            return null;
        }
        Set<Write> writes = finder.writes;
        if (change.isRemoval() && writes.size() == 1) {
            // Even a line that stores can remove a value, since it may store null.
            return writes.iterator().next().location();
        }
        List<Write> fitting = writes.stream()
                .filter(write -> write.removes() == change.isRemoval())
                .toList();
        return fitting.size() == 1 ? fitting.get(0).location() : null;
    }

    private static Set<String> fieldNamesIn(String path) {
        String[] names = path.replaceAll(SUBSCRIPT, "").split("\\.");
        return Set.copyOf(List.of(names));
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

    private record Write(String location, boolean removes) {}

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
}
