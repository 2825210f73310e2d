package io.tributary.common.config;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a renamed key under its {@link JsonAlias} too, for the scripts of the release that had
 * that name. A file's record ({@link ReadAs}) has one spelling, because its digest depends on that.
 */
public final class FormerKeys extends SimpleModule {
  private static final long serialVersionUID = 1L;

  @Override
  public void setupModule(SetupContext context) {

    context.addBeanSerializerModifier(new Writing());
  }

  private static final class Writing extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public List<BeanPropertyWriter> changeProperties(
        SerializationConfig config, BeanDescription type, List<BeanPropertyWriter> keys) {
      List<BeanPropertyWriter> all = new ArrayList<>();
      for (BeanPropertyWriter key : keys) {
        // Side by side: Jackson makes a record as soon as it has every component, and then refuses
        // more.
        all.add(key);
        JsonAlias old = key.getAnnotation(JsonAlias.class);
        if (old != null && !type.getClassAnnotations().has(ReadAs.class)) {
          for (String name : old.value()) {
            all.add(key.rename(new Renaming(key.getName(), name)));
          }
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
