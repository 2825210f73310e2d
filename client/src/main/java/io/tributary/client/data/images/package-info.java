/** Decodes PNG, JPEG and DICOM to the pixels that a viewer shows. */
package io.tributary.client.data.images;
