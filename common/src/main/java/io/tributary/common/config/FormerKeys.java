package io.tributary.common.config;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.util.ArrayList;
import java.util.List;

/** Makes a mapper honour {@link Formerly}. */
public final class FormerKeys extends SimpleModule {
  private static final long serialVersionUID = 1L;

  @Override
  public void setupModule(SetupContext context) {
    context.appendAnnotationIntrospector(new Reading());
    context.addBeanSerializerModifier(new Writing());
  }

  private static final class Reading extends NopAnnotationIntrospector {
    private static final long serialVersionUID = 1L;

    @Override
    public List<PropertyName> findPropertyAliases(Annotated member) {
      Formerly old = member.getAnnotation(Formerly.class);
      return old == null ? null : List.of(PropertyName.construct(old.value()));
    }
  }

  private static final class Writing extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config, BeanDescription type, List<BeanPropertyWriter> keys) {
      List<BeanPropertyWriter> all = new ArrayList<>(keys);
      for (BeanPropertyWriter key : keys) {
        Formerly old = key.getAnnotation(Formerly.class);
        if (old != null) {
          all.add(key.rename(new Renaming(key.getName(), old.value())));
        }
      }
      return all;
    }
  }

  private static final class Renaming extends NameTransformer {
    private final String from;
    private final String to;

    Renaming(String from, String to) {
      this.from = from;
      this.to = to;
    }

    @Override
    public String transform(String name) {
      return to;
    }

    @Override
    public String reverse(String name) {
      return from;
    }
  }
}
