import type { Reserve } from '#runtime/store/reserve.ts';

declare const reserve: Reserve;
export default reserve;
