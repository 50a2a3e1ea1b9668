import { linkMark } from '../../../../src/core/alerts/messages/link-mark.ts';

/** The path of an alert's page. */
export const alertAddress = ({ id }: { readonly id: string }): string => `/alerts/${linkMark(id)}`;
