/**
 * What older releases need, because their jobs do not say which keys were stated. Nothing else may
 * guess that from a job's values.
 */
package io.tributary.common.older;
