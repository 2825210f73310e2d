/** Jobs that name a pretrained model, before that name is resolved. */
package io.tributary.common.base;
