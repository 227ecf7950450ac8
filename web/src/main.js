import { mount } from 'svelte';
import './style.css';
import App from './frame/App.svelte';

mount(App, { target: document.body });
