import { memoryStore } from '#runtime/store/memory.ts';
import { storeContract } from '../../support/stores.ts';

storeContract('memory', memoryStore);
