package javacluster.trace;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Describes the static fields of the program's classes, without causing the initialization of any. */
final class StaticFields {
    private static final String UNSAFE = "jdk.internal.misc.Unsafe";

    private final Heap heap;
    private final Object unsafe;
    private final Method shouldBeInitialized;
    private final List<Owner> owners = new ArrayList<>();

    /** A class with static fields. */
    private static final class Owner {
        private final Class<?> type;
        private final List<Shape.NamedField> fields = new ArrayList<>();

        /** The description that was sent last; null until the initialization has begun. */
        private String json;

        Owner(Class<?> type) {
            this.type = type;
            for (Field field : type.getDeclaredFields()) {
                boolean isWritten = !field.isSynthetic() && !field.isEnumConstant();
                if (isWritten && Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
                    fields.add(new Shape.NamedField(field.getName(), field));
                }
            }
        }
    }

    StaticFields(Plan plan, Heap heap, Internals internals) throws ReflectiveOperationException {
        this.heap = heap;
        unsafe = internals.findMethod(UNSAFE, "getUnsafe").invoke(null);
        shouldBeInitialized = internals.findMethod(UNSAFE, "shouldBeInitialized", Class.class);
        for (String name : plan.classes.keySet()) {
            try {
                Owner owner = new Owner(Class.forName(name, false, Plan.class.getClassLoader()));
                if (!owner.fields.isEmpty()) {
                    owners.add(owner);
                }
            } catch (ClassNotFoundException | LinkageError | SecurityException unusable) {
                // the program gets the same error if it uses the class
            }
        }
    }

    /** Appends the classes with a changed field. */
    void appendChanges(StringBuilder json, List<CallStack.Frame> frames) throws ReflectiveOperationException {
        json.append(",\"statics\":{");
        for (Iterator<Owner> remaining = owners.iterator(); remaining.hasNext(); ) {
            Owner owner = remaining.next();
            if (owner.json == null && !hasBegunInitialization(owner.type, frames)) {
                continue;
            }
            StringBuilder fields = new StringBuilder();
            try {
                heap.appendFields(fields, null, owner.fields);
            } catch (LinkageError failedInitialization) {
                remaining.remove();
                fields = new StringBuilder("{}");
            }
            String description = fields.toString();
            if (!description.equals(owner.json)) {
                owner.json = description;
                Json.appendKey(json, heap.findShape(owner.type).className()).append(description);
            }
        }
        json.append('}');
    }

    private boolean hasBegunInitialization(Class<?> type, List<CallStack.Frame> frames) throws ReflectiveOperationException {
        for (CallStack.Frame frame : frames) {
            if (frame.type() == type && frame.code().name().equals("<clinit>")) {
                return true;
            }
        }
        return !(Boolean) shouldBeInitialized.invoke(unsafe, type);
    }
}
