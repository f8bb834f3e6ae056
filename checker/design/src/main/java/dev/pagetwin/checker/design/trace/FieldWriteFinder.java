package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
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
 * Finds the source line that has changed a field of a design (the user's implementation under test), for the report of
 * a failure.
 *
 * <p>The change happens in a hook, which is a method of the design that the kernel calls. The {@link HookRecorder} sees
 * only the field's values before and after the hook. So this class searches the bytecode for lines that may write the
 * field. It searches the hook, and the user's methods that the hook calls. The search is a heuristic, and gives an
 * answer only if exactly one line fits.
 */
public final class FieldWriteFinder {
    /** The names of library methods that add to or update a collection, an array or a counter. */
    private static final Pattern ADDING_METHODS =
            Pattern.compile("(put|add|push|offer|compute|merge|set|fill|arraycopy|increment|decrement).*");

    private static final Pattern REMOVING_METHODS = Pattern.compile("(remove|clear|poll|pop|retain).*");

    /**
     * A line that may write the field.
     *
     * @param place the file and line
     * @param removes whether the line removes from a collection
     */
    private record Write(String place, boolean removes) {}

    /** What the instructions of one source line have done so far. */
    private static final class ScannedLine {
        /** The file and line. */
        final String place;

        /**
         * The types of the containers (arrays and library objects) that the line has read from the changed field. If
         * the line then calls a method with a parameter of such a type, it may be passing the container.
         */
        final Set<Type> loadedContainerTypes = new HashSet<>();

        /** Whether the line has accessed the changed field. */
        boolean hasLoadedField;

        ScannedLine(String place) {
            this.place = place;
        }
    }

    /** Matches an index or key in a field's path, such as {@code [3]}, or a set's member in braces. */
    private static final String SUBSCRIPT = "[\\[{].*?[]}]";

    private final Class<?> design;

    /**
     * The field names in the path of the changed value: {@code saved} and {@code tags} for {@code saved[3].tags}. An
     * access to any of these fields counts as an access to the changed field.
     */
    private final Set<String> fieldNames;

    /** The methods that were already scanned, each as its class's name, a dot and its own name. */
    private final Set<String> scannedMethods = new HashSet<>();

    private final Set<Write> writes = new LinkedHashSet<>();

    /**
     * Whether the code copies the field's array or collection to a local variable, or passes it to another method. Any
     * line could then change it without naming the field, so the search gives no answer.
     */
    private boolean hasAlias;

    private FieldWriteFinder(Class<?> design, Set<String> fieldNames) {
        this.design = design;
        this.fieldNames = fieldNames;
    }

    /**
     * Finds the line at which a hook has changed a field.
     *
     * @param hook the name of the hook's method
     * @param change one of the {@link TracedCall#changes} that were recorded for the hook
     * @return the file and line, or null unless exactly one line can have made the change
     */
    public static @Nullable String lineOf(Class<?> design, String hook, FieldChange change) {
        String[] fieldNames = change.field().replaceAll(SUBSCRIPT, "").split("\\.");
        FieldWriteFinder search = new FieldWriteFinder(design, Set.copyOf(List.of(fieldNames)));
        search.scanMethodsNamed(design, hook);
        return search.hasAlias ? null : search.onlyLineThatFits(change.isRemoval());
    }

    /**
     * The file and line of the only write that fits the change; null if several writes fit, or none. If the change has
     * removed a value, a line that removes fits. Otherwise, a line that stores or adds fits.
     */
    private @Nullable String onlyLineThatFits(boolean isRemoval) {
        if (isRemoval && writes.size() == 1) {
            // Even a line that stores can remove a value, since it may store null.
            return writes.iterator().next().place();
        }
        List<Write> fitting =
                writes.stream().filter(write -> write.removes() == isRemoval).toList();
        return fitting.size() == 1 ? fitting.get(0).place() : null;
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

    /**
     * Finds the lines of a method that may write the field. A line counts if it stores to the field, or if it loads the
     * field and then stores to an array or changes a collection.
     */
    private void scanMethod(Class<?> type, ClassNode code, MethodNode method) {
        ScannedLine line = new ScannedLine(/* place= */ "");
        for (AbstractInsnNode instruction : method.instructions) {
            if (instruction instanceof LineNumberNode number) {
                line = new ScannedLine(CallSourceLocation.formatLine(type, code.sourceFile, number.line));
            } else if (instruction instanceof FieldInsnNode field && fieldNames.contains(field.name)) {
                scanFieldAccess(field, line);
            } else if (line.hasLoadedField && isArrayStore(instruction.getOpcode())) {
                writes.add(new Write(line.place, /* removes= */ false));
            } else if (instruction instanceof MethodInsnNode call) {
                scanCall(call, line);
            }
        }
    }

    /** Notes an assignment to the changed field, or a read of the container that the field holds. */
    private void scanFieldAccess(FieldInsnNode field, ScannedLine line) {
        line.hasLoadedField = true;
        if (field.getOpcode() == Opcodes.PUTFIELD) {
            writes.add(new Write(line.place, /* removes= */ false));
        } else if (isContainer(field)) {
            line.loadedContainerTypes.add(Type.getType(field.desc));
            boolean isCopiedToVariable =
                    field.getNext() instanceof VarInsnNode store && store.getOpcode() == Opcodes.ASTORE;
            hasAlias |= isCopiedToVariable;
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
            boolean mayPassField =
                    Stream.of(Type.getArgumentTypes(call.desc)).anyMatch(line.loadedContainerTypes::contains);
            hasAlias |= mayPassField;
            // If the callee is in a supertype of the design, the design may override it. So start at the design then.
            Class<?> start = userClass.isAssignableFrom(design) ? design : userClass;
            scanMethodsNamed(start, call.name);
            return;
        }
        boolean removes = REMOVING_METHODS.matcher(call.name).matches();
        boolean adds = ADDING_METHODS.matcher(call.name).matches();
        if (line.hasLoadedField && (removes || adds)) {
            writes.add(new Write(line.place, removes));
        }
    }

    private static boolean isArrayStore(int opcode) {
        return opcode >= Opcodes.IASTORE && opcode <= Opcodes.SASTORE;
    }

    /**
     * Whether the field holds a container: an array, or an object of a library class such as {@code HashMap}. Aliases
     * matter only for containers. After {@code int[] copy = tags}, the write {@code copy[0] = 1} names no field, and
     * the search would miss it. By contrast, a write to an object of the user's class always names one of its fields.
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
