import { linkMark } from '../../../../src/core/alerts/link-mark.ts';

/** The path of an alert's page. */
export const alertAddress = ({ id }: { readonly id: string }): string => `/alerts/${linkMark(id)}`;
